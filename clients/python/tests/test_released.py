"""Checks that the client still has the names and signatures in the last release's `python.txt`."""

from __future__ import annotations

import ast
import dataclasses
import inspect
import json
import re
import unittest
from collections.abc import Callable
from operator import attrgetter
from pathlib import Path

import reelmesh

RELEASES = Path(__file__).resolve().parents[3] / "tests/released"


class ReleasedTest(unittest.TestCase):
    def test_released_names_and_signatures_exist(self) -> None:
        [baseline] = RELEASES.glob("*/python.txt")
        deliberate = json.loads(baseline.with_name("breaks.json").read_text())["python"]

        breaks = {}
        for line in baseline.read_text().splitlines():
            kind, name, signature = re.fullmatch(r"(\w+) ([\w.]+)(.*)", line).groups()
            try:
                self.check_name(kind, name, signature)
            except (AssertionError, AttributeError, KeyError, TypeError) as error:
                breaks[name] = error
        self.assertEqual(set(breaks), set(deliberate), f'"python" in breaks.json must list exactly these: {breaks}')

    def test_the_version_is_that_of_the_server(self) -> None:
        manifest = (RELEASES.parents[1] / "Cargo.toml").read_text()
        self.assertEqual(reelmesh.__version__, re.search(r'^version = "(.*)"', manifest, re.MULTILINE)[1])

    def test_the_package_has_a_readme_and_the_licences(self) -> None:
        package = Path(__file__).resolve().parents[1]
        for name in ["README.md", "LICENSE-APACHE", "LICENSE-MIT"]:
            self.assertIn(f'"{name}"', (package / "pyproject.toml").read_text())
            self.assertTrue((package / name).read_bytes())

    def check_name(self, kind: str, name: str, signature: str) -> None:
        export, _, member = name.partition(".")
        self.assertIn(export, reelmesh.__all__)
        owner = getattr(reelmesh, export)

        if kind == "def":
            self.check_signature(attrgetter(name)(reelmesh), signature)
        elif kind == "base":
            self.assertIn(member, [base.__name__ for base in owner.__mro__])
        elif kind == "attribute":
            self.assertIn(member, attributes(owner))

    def check_signature(self, function: Callable[..., object], released: str) -> None:
        """Parameters keep their names, positions and defaults, and new ones are optional. Types can widen."""
        then = ast.parse(f"def f{released}: ...").body[0].args
        now = inspect.signature(function)
        now = now.replace(parameters=[item for item in now.parameters.values() if item.name != "self"])

        positional = [argument.arg for argument in then.args]
        self.assertEqual(list(now.bind_partial(*positional).arguments), positional)
        if then.vararg:
            self.assertIsNotNone(inspect.getfullargspec(function).varargs)
        if then.kwarg:
            self.assertIsNotNone(inspect.getfullargspec(function).varkw)

        defaults = [None] * (len(then.args) - len(then.defaults)) + then.defaults + then.kw_defaults
        required = {}
        for at, argument in enumerate(then.args + then.kwonlyargs):
            if defaults[at] is None:
                required[argument.arg] = None
            else:
                self.assertEqual(now.parameters[argument.arg].default, ast.literal_eval(defaults[at]))
        now.bind(**required)


def attributes(owner: type) -> list[str]:
    if issubclass(owner, reelmesh.Error):
        return dir(owner("code", "detail"))
    return dir(owner) + [field.name for field in dataclasses.fields(owner)]
