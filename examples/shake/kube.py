"""A minimal client. It needs only the standard library, so the operator starts quickly."""

import base64
import http.client
import json
import os
import re
import ssl

# kubelab's kubeconfig has one cluster and one user.
with open(os.environ["KUBECONFIG"], encoding="utf-8") as file:
    _settings = dict(re.findall(r"([\w-]+): (\S+)", file.read()))


def _pem(name: str) -> str:
    return base64.b64decode(_settings[f"{name}-data"]).decode()


# The ssl module reads keys only from files. The kubeconfig's folder is private and is deleted with the cluster.
_key_path = os.environ["KUBECONFIG"] + ".pem"
with open(_key_path, "w", encoding="utf-8") as file:
    file.write(_pem("client-certificate") + "\n" + _pem("client-key"))
_context = ssl.create_default_context(cadata=_pem("certificate-authority"))
_context.load_cert_chain(_key_path)


def _connect() -> http.client.HTTPSConnection:
    return http.client.HTTPSConnection(_settings["server"].removeprefix("https://"), context=_context)


_connection = _connect()


class Failure(Exception):
    """The request was refused, or its answer was lost."""


def call(method: str, path: str, body=None) -> dict:
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    try:
        _connection.request(method, path, body and json.dumps(body), {"Content-Type": content_type})
        response = _connection.getresponse()
        answer = json.load(response)
    except (OSError, http.client.HTTPException) as error:
        _connection.close()
        raise Failure(f"{method} {path}: {error}") from error
    if response.status >= 400:
        raise Failure(f"{method} {path}: {answer['message']}")
    return answer


def watch(path: str, version: str):
    """Yields the type of each change after the version, until the watch ends or expires."""
    connection = _connect()
    connection.request("GET", f"{path}?watch=true&resourceVersion={version}")
    for line in connection.getresponse():
        change = json.loads(line)["type"]
        if change == "ERROR":
            break
        yield change
    connection.close()
