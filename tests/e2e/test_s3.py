"""Backup targets on a real S3 server. No lab is needed."""

import os
import subprocess

import pytest

from s3_server import KEY_ID, READER_KEY_ID, READER_SECRET_KEY, SECRET_KEY, s3_server


@pytest.fixture(name="server", scope="module")
def one_server(tmp_path_factory):
    with s3_server(tmp_path_factory.mktemp("s3")) as made:
        yield made


@pytest.mark.needs("unit-tests")
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_bucket_keeps_the_contract_of_targets(build, server, scheme):
    program = build / "tests/unit/test_target"
    if not program.exists():
        pytest.skip(f"{program} is not built")
    trusting = scheme == "https"
    env = {"HV_TEST_S3": server.location(scheme), "HV_TEST_S3_MISSING": server.location(scheme, bucket="missing"),
           # The certificate has either an unknown issuer, or another name.
           "HV_TEST_S3_UNTRUSTED": server.location("https", "localhost" if trusting else "127.0.0.1"),
           "HV_TEST_S3_KEY_ID": KEY_ID, "HV_TEST_S3_SECRET_KEY": SECRET_KEY,
           "HV_TEST_S3_READER_KEY_ID": READER_KEY_ID, "HV_TEST_S3_READER_SECRET_KEY": READER_SECRET_KEY}
    done = subprocess.run([*server.beside(trusting), program, "--filter=s3/*", "--jobs=1", "--verbose"], env=os.environ | env,
                          capture_output=True, text=True, check=False, timeout=600)
    assert done.returncode == 0 and "[PASS] s3::" in done.stderr and "is not set" not in done.stderr, done.stderr
