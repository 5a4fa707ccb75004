// Clients that stop halfway. Each call has a connection of its own, reads no more than the start of
// its response until `finish`, and sends only half of its body if the request `isPartial`.
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls, createSecureContext } from 'node:tls';
import { encodeGrpcFrame } from '../../store/consensus/peers/connection.ts';
import { methodType } from '../../store/etcd-server/codec.ts';
import { gatewayPaths } from '../../store/etcd-server/http/gateway-paths.ts';
import { messageFromJson } from '../../store/etcd-server/http/json-messages.ts';

const ignore = () => undefined;
const secureContext = createSecureContext();

async function dial(url, protocol) {
  const tcp = connect({ host: '127.0.0.1', port: url.port, noDelay: true }).on('error', ignore);
  await once(tcp, 'connect');
  let socket = tcp;
  if (url.protocol === 'https:') {
    const options = { secureContext, rejectUnauthorized: false, ALPNProtocols: [protocol] };
    socket = connectTls({ ...options, socket: tcp }).on('error', ignore);
    await once(socket, 'secureConnect');
  }
  return { tcp, socket, port: tcp.localPort, code: undefined, isComplete: false };
}

/** Sends the start of a request, and returns a function that sends the rest. */
function sendBody(output, { body = '', isPartial, isOpenEnded }) {
  const bytes = Buffer.from(body);
  if (!isPartial && !isOpenEnded) {
    output.end(bytes);
    return ignore;
  }
  const length = isPartial ? bytes.length >> 1 : bytes.length;
  output.write(bytes.subarray(0, length));
  return () => output.end(bytes.subarray(length));
}

async function http1(url, request) {
  const { method, path, headers, body, isOpenEnded } = request;
  const call = await dial(url, 'http/1.1');
  const length = body && !isOpenEnded && { 'content-length': Buffer.byteLength(body) };
  const sent = httpRequest({
    method,
    path,
    headers: { host: url.host, connection: 'keep-alive', ...length, ...headers },
    createConnection: () => call.socket,
  }).on('error', ignore);
  const response = new Promise((resolve) => {
    const onResponse = (message, input = message) => {
      call.code = message.statusCode;
      input.on('error', ignore).on('end', () => (call.isComplete = true));
      resolve(input);
    };
    sent.on('response', onResponse).on('upgrade', onResponse);
  });
  const sendRest = sendBody(sent, request);
  call.finish = () => {
    sendRest();
    void response.then((input) => input.resume());
  };
  return call;
}

/** Normally flow control stops the server. With `blocksSocket`, the TCP connection does. */
async function http2(url, request, { blocksSocket = false } = {}) {
  const { method = 'GET', path, headers } = request;
  const call = await dial(url, 'h2');
  const { socket } = call;
  let isReading = !blocksSocket;
  // A session that is given the socket itself does not let it be paused or destroyed.
  const relay = new Duplex({
    read: ignore,
    write: (chunk, _, done) => void socket.write(chunk, () => done()),
  });
  socket.on('data', (chunk) => {
    relay.push(chunk);
    if (!isReading && call.code !== undefined) socket.pause();
  });
  socket.once('close', () => relay.destroy());
  const settings = blocksSocket ? { initialWindowSize: 2 ** 30 } : {};
  const session = connectHttp2(url, { settings, createConnection: () => relay }).on(
    'error',
    ignore,
  );
  await once(session, 'remoteSettings');
  if (blocksSocket) session.setLocalWindowSize(2 ** 30);
  const stream = session.request({ ':method': method, ':path': path, ...headers });
  const readStatus = ({ ':status': code = call.code, 'grpc-status': status = '0' }) => {
    call.code = status === '0' ? code : `gRPC status ${status}`;
  };
  stream.on('error', ignore).on('response', readStatus).on('trailers', readStatus);
  stream.on('end', () => (call.isComplete = !stream.rstCode));
  const sendRest = stream.writableEnded ? ignore : sendBody(stream, request);
  call.stream = stream;
  // `stream.close` would end the request first, so this writes the RST_STREAM frame itself.
  call.resetStream = (code) =>
    socket.write(Uint8Array.of(0, 0, 4, 3, 0, 0, 0, 0, 1, 0, 0, 0, code));
  call.finish = () => {
    // A server that has rejected the request ends the upload. A write would then fail the stream.
    if (!stream.writableEnded) sendRest();
    isReading = true;
    socket.resume();
    stream.resume();
  };
  return call;
}

const kubernetes = (send, { headers, ...options } = {}) => ({
  ...options,
  isHttp2: send === http2,
  open(server, request) {
    const defaults = { authorization: 'Bearer alice', 'content-type': 'application/json' };
    const all = { ...defaults, ...headers, ...request.headers };
    return send(server.url, { ...request, headers: all }, options);
  },
});

const upgrade = (headers) =>
  kubernetes(http1, { successCode: 101, headers: { connection: 'Upgrade', ...headers } });

const grpc = (options = {}) => ({
  ...options,
  isHttp2: true,
  open(server, { rpc, message, isPartial }) {
    const { path, request, requestStream: isOpenEnded } = methodType(rpc);
    const body = encodeGrpcFrame(request.encode(messageFromJson(request.name, message)));
    const deadline = options.hasDeadline && { 'grpc-timeout': '50S' };
    const headers = { 'content-type': 'application/grpc', te: 'trailers', ...deadline };
    const call = { method: 'POST', path, headers, body, isPartial, isOpenEnded };
    return http2(server.etcdUrl, call, options);
  },
});

export const gatewayPathOf = (rpc) =>
  Object.keys(gatewayPaths).find((path) => gatewayPaths[path] === rpc);

const gateway = (send, options = {}) => ({
  ...options,
  isHttp2: send === http2,
  open(server, { rpc, message, isPartial }) {
    const request = { method: 'POST', path: gatewayPathOf(rpc), body: JSON.stringify(message) };
    const isOpenEnded = methodType(rpc).requestStream;
    return send(server.etcdUrl, { ...request, isPartial, isOpenEnded }, options);
  },
});

export const protocols = {
  'HTTP/1.1': kubernetes(http1),
  'HTTP/2': kubernetes(http2),
  'HTTP/2, socket unread': kubernetes(http2, { blocksSocket: true }),
  WebSocket: upgrade({
    upgrade: 'websocket',
    'sec-websocket-version': '13',
    'sec-websocket-key': Buffer.alloc(16).toString('base64'),
    'sec-websocket-protocol': 'v5.channel.k8s.io',
  }),
  SPDY: upgrade({ upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'v4.channel.k8s.io' }),
  gRPC: grpc(),
  'gRPC, with a deadline': grpc({ hasDeadline: true }),
  'gRPC, socket unread': grpc({ blocksSocket: true }),
  'gateway, HTTP/1.1': gateway(http1),
  'gateway, HTTP/2': gateway(http2),
  'gateway, socket unread': gateway(http2, { blocksSocket: true }),
  console: {
    open: ({ console: { url, cookie } }, request) =>
      http1(url, { ...request, headers: { cookie } }),
  },
};
