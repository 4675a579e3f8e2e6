"""TLS contexts. The PgBouncer image contains this module, so it imports nothing from the package."""
import functools
import ssl

SECRETS = '/run/secrets'
AUTHORITY = f'{SECRETS}/ca.crt'


@functools.cache
def client(certificate: str | None = None, key: str | None = None, authority: str = AUTHORITY) -> ssl.SSLContext:
    """Verifies a server as curl and Patroni do. From Python 3.13 on, create_default_context can reject a user's own authority."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(authority)
    if certificate:
        context.load_cert_chain(certificate, key)
    return context


def internal_client() -> ssl.SSLContext:
    return client(f'{SECRETS}/internal-client.crt', f'{SECRETS}/internal-client.key')


def foreign_client(authority: str | None) -> ssl.SSLContext:
    """Verifies a server outside the cluster as libpq does. Without an authority, it accepts any certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if authority:
        context.load_verify_locations(authority)
    else:
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def server(certificate: str = 'server.crt', key: str = 'server.crt.key', verifies_clients: bool = False) -> ssl.SSLContext:
    """The certificate and the key are the names of secrets."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f'{SECRETS}/{certificate}', f'{SECRETS}/{key}')
    if verifies_clients:
        context.load_verify_locations(AUTHORITY)
        context.verify_mode = ssl.CERT_REQUIRED
    return context
