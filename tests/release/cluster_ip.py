"""Stands in for the address of a Service, for the pods of kubelet.py."""

import contextlib
import random
import select
import socket
import socketserver
import threading


class ClusterIp(socketserver.ThreadingTCPServer):
    """Passes each connection to a ready pod that the Service selects, or closes it."""

    daemon_threads = True

    def __init__(self, kubelet, service):
        super().__init__(("127.0.0.1", 0), None)
        self.kubelet = kubelet
        self.service = service
        self.host = "%s:%d" % self.server_address
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()

    def _endpoints(self):
        ready = [pod for pod in self.kubelet.pods.values() if pod.status == ("Running", True) and not pod.deleted.is_set()]
        if not ready:
            return []
        spec = self.kubelet.api.call("GET", "services/" + self.service)["spec"]
        return [(pod.address, pod.port(spec["ports"][0]["targetPort"])) for pod in ready if spec["selector"].items() <= pod.labels.items()]

    def finish_request(self, client, _):
        if not (endpoints := self._endpoints()):
            return
        with contextlib.suppress(OSError), socket.create_connection(random.choice(endpoints), 3) as server:
            while True:
                for source in select.select([client, server], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (server if source is client else client).sendall(data)
