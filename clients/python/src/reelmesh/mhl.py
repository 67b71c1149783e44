"""Adds files to the ASC MHL 2.0 history of a folder."""

from __future__ import annotations

import hashlib
import re
import socket
from collections.abc import Iterable
from datetime import datetime, timezone
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, SubElement

from . import __version__
from .download import replace, sync_folder
from .errors import Error

CHAIN = "ascmhl_chain.xml"
CHAIN_NAMESPACE = "urn:ASC:MHL:DIRECTORY:v2.0"
LIST_NAMESPACE = "urn:ASC:MHL:v2.0"
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
C4_DIGITS = 88


class Entry(NamedTuple):
    path: str
    size_bytes: int
    md5: str


def add(root: Path, entries: Iterable[Entry], ignored: Iterable[str]) -> None:
    """Writes a generation with the entries that the history doesn't have, if there are any."""
    folder = root / "ascmhl"
    chain = _read(folder / CHAIN) if (folder / CHAIN).exists() else Element("ascmhldirectory")
    generations = [_read(folder / Path(name.text or "").name) for name in chain.iterfind("hashlist/path")]

    known: dict[str, list[str]] = {}
    for generation in generations:
        for item in generation.iterfind("hashes/hash[md5]"):
            known.setdefault(item.findtext("path", ""), []).append(item.findtext("md5", ""))
    new = [entry for entry in entries if entry.md5 not in known.get(entry.path, [])]
    if not new:
        return

    # Only the patterns of the newest generation apply.
    inherited = [pattern.text or "" for last in generations[-1:] for pattern in last.iterfind(".//ignore/pattern")]
    now = datetime.now(timezone.utc).replace(microsecond=0)
    content = _serialise(_hash_list(new, known, dict.fromkeys([*inherited, *ignored]), now), LIST_NAMESPACE)

    # A crash can leave a generation that the chain doesn't have.
    numbers = [int(match[0]) for path in folder.glob("*.mhl") if (match := re.match(r"\d+", path.name))]
    number = max(numbers, default=0) + 1
    name = f"{number:04}_{root.name}_{now:%Y-%m-%d_%H%M%S}Z.mhl"
    folder.mkdir(exist_ok=True)
    sync_folder(root)
    replace(folder / name, content)

    link = SubElement(chain, "hashlist", sequencenr=str(number))
    SubElement(link, "path").text = name
    SubElement(link, "c4").text = _c4(content)
    replace(folder / CHAIN, _serialise(chain, CHAIN_NAMESPACE))


def _read(path: Path) -> Element:
    """Parses a file, and removes the namespace from its tags."""
    try:
        root = ElementTree.parse(path).getroot()
    except ElementTree.ParseError as error:
        detail = f"Can't read {path}: {error}. Move the ascmhl folder away and pull again to start a new history."
        raise Error("bad_checksum_file", detail) from None

    for element in root.iter():
        element.tag = element.tag.rpartition("}")[2]
    return root


def _hash_list(entries: list[Entry], known: dict[str, list[str]], ignored: Iterable[str], now: datetime) -> Element:
    root = Element("hashlist", version="2.0")
    creator = SubElement(root, "creatorinfo")
    SubElement(creator, "creationdate").text = now.isoformat()
    SubElement(creator, "hostname").text = socket.gethostname()
    SubElement(creator, "tool", version=__version__).text = "Reelmesh"

    process = SubElement(root, "processinfo")
    SubElement(process, "process").text = "transfer"
    patterns = SubElement(process, "ignore")
    for pattern in ignored:
        SubElement(patterns, "pattern").text = pattern

    hashes = SubElement(root, "hashes")
    for entry in entries:
        item = SubElement(hashes, "hash")
        SubElement(item, "path", size=str(entry.size_bytes)).text = entry.path
        action = "failed" if entry.path in known else "original"
        SubElement(item, "md5", action=action, hashdate=now.isoformat()).text = entry.md5
    return root


def _serialise(root: Element, namespace: str) -> bytes:
    root.set("xmlns", namespace)
    ElementTree.indent(root)
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{ElementTree.tostring(root, "unicode")}\n'.encode()


def _c4(content: bytes) -> str:
    """The C4 ID (SMPTE ST 2114): SHA-512 in base 58."""
    value = int.from_bytes(hashlib.sha512(content).digest(), "big")
    return "c4" + "".join(BASE58[value // 58**power % 58] for power in reversed(range(C4_DIGITS)))
