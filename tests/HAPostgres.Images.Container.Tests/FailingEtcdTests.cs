namespace HAPostgres.Images.Tests;

/// <summary>A member of etcd that ends while it has a request of the leader.</summary>
public class FailingEtcdTests
{
    /// <summary>A relay gives the answers, the first as etcd gave it on a swarm: the moment is too short to be met on purpose.</summary>
    [LongFact]
    public Task Its_error_is_no_loss_of_the_lock() =>
        PatroniContainer.Run(
            """
            python3 - <<'PYTHON' &
            import asyncio, os

            async def copy(source, target, back=None):
                while data := await source.read(65536):
                    if back and b'/lease/keepalive' in data and os.path.exists('/tmp/answer'):
                        if not data.endswith(b'}'):
                            await source.readuntil(b'}')
                        status, body = open('/tmp/answer', 'rb').read().split(b' ', 1)
                        os.unlink('/tmp/answer')
                        back.write(b'HTTP/1.1 %s -\r\nContent-Length: %d\r\n\r\n%s' % (status, len(body), body))
                    else:
                        target.write(data)
                target.close()

            async def relay(request, answer):
                answers, requests = await asyncio.open_connection('127.0.0.1', 2379)
                await asyncio.gather(copy(request, requests, answer), copy(answers, answer), return_exceptions=True)

            async def main():
                await (await asyncio.start_server(relay, '127.0.0.1', 2389)).serve_forever()

            asyncio.run(main())
            PYTHON
            within 60 curl -sf -o /dev/null http://127.0.0.1:2389/health || die "the relay does not reach etcd"
            PATRONI_ETCD3_HOSTS=127.0.0.1:2389 PATRONI_ETCD3_USE_PROXIES=true member 1
            loops() { grep -c 'no action.*the leader with the lock' /tmp/m1/log; }
            more_than() { (($(loops) > $1)); }
            within 60 more_than 0 || die "no leader"

            for answer in '500 {"error":{"code":2,"message":"malformed header: missing HTTP content-type"}}' \
              '200 {"error":{"grpc_code":14,"http_code":503,"message":"transport is closing"}}' \
              '499 {"error":"grpc: the client connection is closing","code":1}'; do
              printf %s "$answer" >/tmp/next && mv /tmp/next /tmp/answer
              within 30 test ! -e /tmp/answer || die "no renewal of the lease"
              within 30 more_than "$(loops)" || die "no leader after $answer"
              ! grep -qi 'demot' /tmp/m1/log || die "the leader gave up after $answer"
            done
            [[ $(grep -c 'etcd request failed' /tmp/m1/log) == 3 ]] || die "not every answer was taken for a failure"
            echo done
            """
        );
}
