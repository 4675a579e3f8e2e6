"""Reads the Swarm secrets that a job mounts. The engine's API does not return their contents."""
import base64
import subprocess
import tempfile

from hapg_agent.common.system import SECRETS


def certificates(files: list[str]) -> list[str]:
    return [(SECRETS / file).read_text(errors='replace') for file in files]


def fetch(files: list[str], key: str) -> list[list[str]]:
    """A job's log is a file on its host, so each secret is encrypted, in parts, for the caller's public RSA key."""
    with tempfile.NamedTemporaryFile('w') as public:
        print(key, file=public, flush=True)
        command = f'openssl pkeyutl -encrypt -pubin -inkey {public.name} -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256'.split()
        return [
            [base64.b64encode(subprocess.check_output(command, input=data[at:at + 256])).decode() for at in range(0, len(data), 256)]
            for data in ((SECRETS / file).read_bytes() for file in files)
        ]
