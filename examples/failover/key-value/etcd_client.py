import base64
import http.client
import itertools
import json

from writer import RUN, run

MEMBERS = itertools.cycle(f"etcd-{number}.etcd" for number in range(3))


class Etcd:
    def __init__(self):
        self.connection = http.client.HTTPConnection(next(MEMBERS), 2379, timeout=2)

    def call(self, method, **fields):
        body = {name: base64.b64encode(text.encode()).decode() for name, text in fields.items()}
        self.connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
        response = self.connection.getresponse()
        if response.status != 200:
            raise IOError(response.read().decode())
        return json.load(response)

    def write(self, number):
        self.call("put", key=f"{RUN}/{number}", value=str(number))

    def read(self):
        # "0" follows "/", so this range has all keys with the prefix.
        entries = self.call("range", key=f"{RUN}/", range_end=f"{RUN}0").get("kvs", [])
        return [base64.b64decode(entry["value"]).decode() for entry in entries]


run(Etcd)
