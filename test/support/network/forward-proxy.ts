// A forward proxy on loopback. It connects to 127.0.0.1 whatever host a client names, so a test can
// use a name such as `schemas.test`, which is not exempt from the proxy as loopback is.
import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { onTestFinished } from '../cleanup.ts';

/** A test can set `refusal` to the status with which the proxy answers a CONNECT request. */
export async function startForwardProxy() {
  const server = createServer();
  const sockets = new Set<Socket>();
  const proxy = {
    url: '',
    refusal: undefined as number | undefined,
    requests: [] as { method; target; authorization }[],
  };
  const record = ({ method, url, headers }) =>
    proxy.requests.push({ method, target: url, authorization: headers['proxy-authorization'] });
  server.on('connection', (socket) => sockets.add(socket));
  server.on('connect', (request, socket) => {
    record(request);
    if (proxy.refusal !== undefined) {
      socket.end(`HTTP/1.1 ${proxy.refusal} Refused\r\nContent-Length: 0\r\n\r\n`);
      return;
    }
    const upstream = connect(Number(request.url?.split(':').at(-1)), '127.0.0.1', () =>
      socket.write('HTTP/1.1 200 Connection established\r\n\r\n'),
    );
    pipeline(socket, upstream, socket, () => undefined);
  });
  server.on('request', (request, response) => {
    record(request);
    const { port, pathname: path } = new URL(request.url ?? '');
    const options = { host: '127.0.0.1', port, path, headers: request.headers, agent: false };
    httpRequest(options, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    )
      .on('error', () => response.writeHead(502).end())
      .end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  proxy.url = `http://127.0.0.1:${(server.address() as { port: number }).port}`;
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return proxy;
}
