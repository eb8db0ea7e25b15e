"""Publishes, subscribes, asks and answers through an agent, with Python's standard library alone.

Usage: python3 beside-an-agent.py [http://127.0.0.1:7980 [TOKEN_FILE]]
"""

import json
import sys
import threading
from pathlib import Path
from urllib.request import Request, urlopen

AGENT = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:7980"
HEADERS = {"Content-Type": "application/json"}
if len(sys.argv) > 2:
    HEADERS["Authorization"] = "Bearer " + Path(sys.argv[2]).read_text().strip()


def call(method, body):
    url = f"{AGENT}/gossip.admin.v1.AdminService/{method}"
    with urlopen(Request(url, json.dumps(body).encode(), HEADERS), timeout=60) as response:
        return json.load(response)


def answer_one(wait):
    request = call("PollRequests", {"name": "double", "wait": wait}).get("request")
    if request:
        call("Answer", {"id": request["id"], "value": {"json": 2 * request["value"]["json"]}})


def answer_all():
    while True:
        answer_one("25s")


cursor = call("PollMessages", {"topic": "deploys", "wait": "0s"})["cursor"]
call("Publish", {"topic": "deploys", "value": {"json": {"release": 7}}})
for event in call("PollMessages", {"topic": "deploys", "from": cursor}).get("events", []):
    print(event["message"]["value"] if "message" in event else event["gap"])

answer_one("0s")  # The first poll registers the handler.
threading.Thread(target=answer_all, daemon=True).start()
for reply in call("AskAll", {"name": "double", "value": {"json": 21}}).get("replies", []):
    print(reply["from"], reply.get("answer", reply.get("failure")))
