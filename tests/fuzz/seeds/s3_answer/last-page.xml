<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key><![CDATA[pre/a]]></Key><Size>1</Size></Contents></ListBucketResult>
