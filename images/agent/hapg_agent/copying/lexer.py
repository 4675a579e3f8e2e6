"""Separates the structure of a script of pg_dump from the users' text in it."""
import re

QUOTED = re.compile(r"""--[^\n]*|(?<![\w$])E'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|(?<![\w$])(\$(?:[A-Za-z_]\w*)?\$).*?\1""", re.DOTALL)


def mask(script: str) -> str:
    """Names, strings and function bodies can contain anything, including line breaks and imitated comments."""
    return QUOTED.sub(lambda token: token[0] if token[0].startswith('--') else '?' * len(token[0]), script)
