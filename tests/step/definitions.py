# SPDX-License-Identifier: MIT
"""definitions.py FILE FUNCTION... - asks clangd, as an editor would, for the definition of
each function that FILE calls. Prints "FUNCTION: PATH", relative to the current folder."""
import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any, Callable, Dict
from urllib.parse import unquote, urlparse

Message = Dict[str, Any]


def send(**message: Any) -> None:
    body = json.dumps({"jsonrpc": "2.0", **message}).encode()
    clangd.stdin.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
    clangd.stdin.flush()


def wait_for(is_wanted: Callable[[Message], bool]) -> Message:
    while True:
        length = int(clangd.stdout.readline().split()[1])
        clangd.stdout.readline()
        message = json.loads(clangd.stdout.read(length))
        if "method" in message and "id" in message:
            send(id=message["id"], result=None)
        elif is_wanted(message):
            return message


def ask(method: str, **params: Any) -> Any:
    send(id=1, method=method, params=params)
    return wait_for(lambda message: "id" in message)["result"]


def ends_indexing(message: Message) -> bool:
    return message.get("method") == "$/progress" and message["params"]["value"]["kind"] == "end"


signal.alarm(600)  # ends a test that hangs
source = Path(sys.argv[1]).resolve()
text = source.read_text()
with subprocess.Popen(["clangd"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                      stderr=subprocess.DEVNULL) as clangd:
    ask("initialize", rootUri=Path.cwd().as_uri(), capabilities={"window": {"workDoneProgress": True}})
    send(method="textDocument/didOpen", params={
        "textDocument": {"uri": source.as_uri(), "languageId": "c", "version": 1, "text": text}})
    wait_for(ends_indexing)
    for function in sys.argv[2:]:
        before = text[:text.index(function + "(r")].split("\n")
        position = {"line": len(before) - 1, "character": len(before[-1])}
        for place in ask("textDocument/definition", textDocument={"uri": source.as_uri()}, position=position):
            print(f"{function}: {os.path.relpath(unquote(urlparse(place['uri']).path))}")
