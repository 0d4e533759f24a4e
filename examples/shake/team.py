"""An operator for Teams. Each gets a token, and an entry in a directory in another namespace.

Owner references cannot cross namespaces, so the operator removes the entries of deleted teams itself.
It is correct unless its argument names a mistake (README.md).
"""

import os
import sys

from kube import Failure, call, watch

MISTAKES = ["delete-event", "name-for-uid", "name-in-status", "status-first", "no-retry", "no-resync"]
MISTAKE = sys.argv[1] if len(sys.argv) > 1 else None
if MISTAKE not in [None, *MISTAKES]:
    sys.exit(f"the mistakes are {', '.join(MISTAKES)}")

TEAMS = "/apis/example.com/v1/namespaces/default/teams"
TOKENS = "/api/v1/namespaces/default/secrets"
ENTRIES = "/api/v1/namespaces/kube-public/configmaps"


def remove_orphans(teams: list) -> None:
    for entry in call("GET", f"{ENTRIES}?labelSelector=team")["items"]:
        name, uid = entry["metadata"]["name"], entry["metadata"]["labels"]["team"]
        if MISTAKE == "name-for-uid":
            # A new team of the same name inherits the entry if the deletion was not seen.
            has_team = any(team["metadata"]["name"] == name for team in teams)
        else:
            has_team = any(team["metadata"]["uid"] == uid for team in teams)
        if not has_team:
            call("DELETE", f"{ENTRIES}/{name}")


def ensure_token(team: dict) -> str:
    name, uid = team["metadata"]["name"], team["metadata"]["uid"]
    if MISTAKE == "name-in-status":
        # A token can exist although its name never reached the status.
        token = team.get("status", {}).get("token")
    else:
        found = call("GET", f"{TOKENS}?labelSelector=team={uid}")["items"]
        token = found and found[0]["metadata"]["name"]
    if token:
        return token
    owner = {"apiVersion": "example.com/v1", "kind": "Team", "name": name, "uid": uid}
    metadata = {"generateName": f"{name}-token-", "labels": {"team": uid}, "ownerReferences": [owner]}
    created = call("POST", TOKENS, {"metadata": metadata, "stringData": {"token": os.urandom(16).hex()}})
    return created["metadata"]["name"]


def ensure_entry(team: dict) -> None:
    name, uid = team["metadata"]["name"], team["metadata"]["uid"]
    if call("GET", f"{ENTRIES}?fieldSelector=metadata.name={name}")["items"]:
        call("PATCH", f"{ENTRIES}/{name}", {"data": team["spec"]})
    else:
        call("POST", ENTRIES, {"metadata": {"name": name, "labels": {"team": uid}}, "data": team["spec"]})


def reconcile(team: dict) -> None:
    name, generation = team["metadata"]["name"], team["metadata"]["generation"]
    if team.get("status", {}).get("observedGeneration") == generation:
        return
    done = {"status": {"observedGeneration": generation, "token": ensure_token(team)}}
    if MISTAKE == "status-first":
        # From here on the team counts as done, even if the entry is never written.
        call("PATCH", f"{TEAMS}/{name}/status", done)
    ensure_entry(team)
    call("PATCH", f"{TEAMS}/{name}/status", done)


def synchronize(change: str = "") -> None:
    try:
        teams = call("GET", TEAMS)["items"]
        # No event reports a deletion that happens while the operator does not watch.
        if MISTAKE != "delete-event" or change == "DELETED":
            remove_orphans(teams)
        for team in teams:
            reconcile(team)
    except Failure as failure:
        print(failure, file=sys.stderr)
        # Exiting is the simplest retry, because the pod is restarted. Logging the error is not a retry.
        if MISTAKE != "no-retry":
            sys.exit(1)


def main() -> None:
    is_first = True
    while True:
        version = call("GET", TEAMS)["metadata"]["resourceVersion"]
        # Teams may have changed between an expired watch and the next one.
        if MISTAKE != "no-resync" or is_first:
            synchronize()
        is_first = False
        for change in watch(TEAMS, version):
            synchronize(change)


main()
