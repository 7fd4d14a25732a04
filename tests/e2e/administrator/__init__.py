"""The random administrator of test_administrator.py."""
