# SPDX-License-Identifier: GPL-2.0-or-later
"""The cards Remote API and Access tokens of the Cockpit page."""

import pytest

from api import ADDRESS, Api
from cockpit_server import ADMINISTRATOR, CockpitServer
from labkit import Cluster, Lab
from test_cockpit_vms import Page


@pytest.mark.hosts(1)
def test_the_api_is_enabled_and_a_token_is_made_and_revoked(lab: Lab, cluster: Cluster) -> None:
    with CockpitServer(lab) as server, Page(server, cluster) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/settings?search=api")
        page.do("Enable", {"Address of the cluster": f"{ADDRESS}/24"}, submit="Enable")
        page.wait_text(f"https://{ADDRESS}:8443")
        page.press("Add token")
        page.fill("Name", "ci")
        page.click("button", "Add")
        token = page.wait(lambda: page.script("return document.querySelector('input[name=token]')?.value"), "the token is shown")
        assert page.accessibility_findings() == []
        page.click("button", "Close")
        client = Api(cluster).client(token, ADDRESS)
        assert client.get("/v1/vms").status == 200
        page.do("Revoke", menu="Actions for token ci")
        assert client.get("/v1/vms").status == 401
        page.do("Disable")
        page.wait_text("Disabled")
        assert page.errors() == []
