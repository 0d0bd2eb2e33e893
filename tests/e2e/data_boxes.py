"""The data program of a box hears of new members a moment after its agent. Until then it makes too few copies."""

import contextlib
import json
import os

from cluster import Cluster, UnixConnection
from support import PATIENCE


def wait_all_known(cluster: Cluster) -> None:
    """Until the data program of each running box knows all of them. It asks no other box."""
    def knows_all(data: str) -> bool:
        with contextlib.closing(UnixConnection(os.path.join(data, "data", "data.sock"), PATIENCE)) as connection:
            connection.request("GET", "/v1/data/backing")
            answer = connection.getresponse()
            if answer.status in (400, 404):  # an earlier release does not tell
                return True
            return answer.status == 200 and len(json.loads(answer.read())["boxes"]) >= len(cluster.up_nodes())

    cluster.wait(lambda: all(knows_all(node.data) for node in cluster.up_nodes()), PATIENCE, "data programs know all boxes")
