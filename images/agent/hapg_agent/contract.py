"""Reads one JSON request, calls the function that it names, and prints one JSON response."""
import dataclasses
import importlib
import itertools
import json
import os
import sys
import types
import typing
from typing import Any

from hapg_agent.common.system import Failure, Json, describe

VERSION = 1


def decode(kind: Any, value: Any, path: str) -> Any:
    """Converts JSON to a type. Every field is required, even if it has a default or may be null."""
    origin, parameters = typing.get_origin(kind) or kind, typing.get_args(kind)
    if kind is Any or (origin is types.UnionType and value is None):
        return value
    if origin is types.UnionType:
        return decode(parameters[0], value, path)
    if dataclasses.is_dataclass(origin):
        return kind(**fields(typing.get_type_hints(kind), value, path))
    if type(value) is not origin and (origin, type(value)) != (float, int):
        raise Failure(f'{path} must have the type {origin.__name__}', 'contract')
    if origin is list:
        return [decode(parameters[0], item, f'{path}[{index}]') for index, item in enumerate(value)]
    return {key: decode(parameters[1], item, f'{path}.{key}') for key, item in value.items()} if origin is dict else value


def fields(kinds: dict[str, Any], value: Any, path: str) -> Json:
    for name in sorted(kinds.keys() ^ decode(Json, value, path).keys()):
        raise Failure(f"{path}.{name} is {'missing' if name in kinds else 'unknown'}", 'contract')
    return {name: decode(kind, value[name], f'{path}.{name}') for name, kind in kinds.items()}


def bind(request: Json) -> tuple[Any, Json]:
    """Returns the job's function and its arguments. The function's signature is the schema of the arguments."""
    if request.get('version') != VERSION:
        raise Failure(f"the request has version {request.get('version')}, but version {VERSION} is required", 'contract')
    fields({'version': int, 'job': str, 'cluster': Json, 'arguments': Json}, request, 'request')
    module, _, name = request['job'].rpartition('.')
    function = getattr(importlib.import_module(f'hapg_agent.{module}'), name)
    kinds = typing.get_type_hints(function)
    del kinds['return']
    return function, fields(kinds, request['arguments'] | ({'cluster': request['cluster']} if 'cluster' in kinds else {}), 'arguments')


def respond(request: Json) -> Json:
    try:
        function, arguments = bind(request)
        result = function(**arguments)
        return {'version': VERSION, 'result': {} if result is None else result}
    except Failure as failure:
        return {'version': VERSION, 'error': {'code': failure.code, 'message': str(failure)}}
    except Exception as error:
        # Only some jobs require psycopg2, so its errors are recognized without importing it.
        if not isinstance(error, (OSError, UnicodeError)) and not hasattr(error, 'pgcode'):
            raise
        return {'version': VERSION, 'error': {'code': 'failed', 'message': describe(error)}}


def encode(response: Json) -> str:
    # Names may contain invalid UTF-8. The output is ASCII, because Docker can split a long line within a character.
    return json.dumps(json.loads(json.dumps(response, ensure_ascii=False).encode(errors='replace')))


def main() -> None:
    parts = itertools.takewhile(bool, (os.environ.pop(f'HAPG_REQUEST_{number}', '') for number in itertools.count()))
    response = respond(json.loads(''.join(parts)))
    print(encode(response))
    sys.exit(1 if 'error' in response else 0)
