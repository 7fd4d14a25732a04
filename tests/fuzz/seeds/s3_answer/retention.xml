<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2026-11-05T14:30:00.123456Z</RetainUntilDate></Retention>
