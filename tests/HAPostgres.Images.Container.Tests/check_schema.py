"""Binds a sample of each request to its function, with only the modules that the job brings. No function is called."""
import base64
import importlib
import json
import sys
import unittest
from pathlib import Path


def check(contract, request):
    def rejects(message, **changes):
        unittest.TestCase().assertRaisesRegex(contract.Failure, message, contract.bind, request | changes)

    print(request['job'])
    contract.bind(request)
    arguments = request['arguments']
    rejects('version 1 is required', version=2)
    rejects('arguments.extra is unknown', arguments=arguments | {'extra': 1})
    for name, value in arguments.items():
        rejects(f'arguments.{name} is missing', arguments={key: arguments[key] for key in arguments if key != name})
        rejects(f'arguments.{name} must have the type', arguments=arguments | {name: 0 if isinstance(value, bool) else True})


for number, job in enumerate(json.loads(Path('/tests/jobs.json').read_text())):
    sys.path[0] = f'/tmp/{number}.zip'
    Path(sys.path[0]).write_bytes(base64.b64decode(job['bundle']))
    for request in job['requests']:
        check(importlib.import_module('hapg_agent.contract'), request)
    for name in [name for name in sys.modules if name.startswith('hapg_agent')]:
        assert sys.modules.pop(name).__file__.startswith(sys.path[0]), f'{name} was loaded from the image'
