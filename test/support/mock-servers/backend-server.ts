// A server on loopback that stands for a kubelet, a Pod or an extension API server, and an
// interceptor that keeps connections to made-up addresses on this machine.
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import * as http from 'node:http';
import * as https from 'node:https';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../cleanup.ts';

/** Without `tls`, it serves plain HTTP. A test can replace `handle` and `handleUpgrade`. */
export async function startBackend(tls?: https.ServerOptions) {
  const server = tls ? https.createServer(tls) : http.createServer();
  const sockets = new Set<Socket>();
  const backend = {
    port: 0,
    requests: [] as { method; url; headers; clientName }[],
    handle: (_request, response): unknown => response.end('ok'),
    handleUpgrade: (...[, socket]): unknown => socket.destroy(),
    stop: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  const record = ({ method, url, headersDistinct: headers, socket }) => {
    const clientName = socket.getPeerCertificate?.().subject?.CN;
    backend.requests.push({ method, url, headers, clientName });
  };
  server.on('connection', (socket) => sockets.add(socket));
  server.on('request', (request, response) => {
    record(request);
    backend.handle(request, response);
  });
  server.on('upgrade', (request, socket, early) => {
    record(request);
    socket.on('error', () => undefined);
    backend.handleUpgrade(request, socket, early);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  backend.port = (server.address() as { port: number }).port;
  onTestFinished(backend.stop);
  return backend;
}

/** Switches to whatever protocol the client asks for, and echoes its bytes. */
export function echoUpgrade({ headers }, socket) {
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n`,
  );
  socket.pipe(socket);
}

/**
 * Until the test ends, sends this process's connections to 127.0.0.1 instead of any other host.
 * Returns the list of the hosts that were replaced.
 */
export function interceptConnections(): string[] {
  const hosts: string[] = [];
  const { connect } = Socket.prototype;
  const spy = jest.spyOn(Socket.prototype, 'connect').mockImplementation(function (
    this: Socket,
    ...args
  ) {
    const [options] = [args[0]].flat() as { host?: string }[];
    if (options?.host !== undefined && options.host !== '127.0.0.1') {
      hosts.push(options.host);
      options.host = '127.0.0.1';
    }
    return Reflect.apply(connect, this, args);
  });
  onTestFinished(() => spy.mockRestore());
  return hosts;
}

/** Writes certificates or other files for flags. Returns a function that gives a file's path. */
export async function writeFiles(files: Record<string, string>) {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-proxy-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files))
    await writeFile(join(directory, name), content);
  return (name) => join(directory, name);
}
