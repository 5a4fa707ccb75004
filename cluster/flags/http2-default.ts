// Decides whether HTTP/2 is served when --disable-http2-serving is not set.
//
// Go keeps only 25 idle HTTP/1.1 connections and dials for every request that finds none, so a busy
// controller causes about one TLS handshake per request. Over HTTP/2 it needs one connection, and
// responses are combined into fewer writes, although a single request costs Node.js more CPU.

/** A flood of broken HTTP/2 connections, which needs no credentials, has crashed older versions. */
const minNodeMajorForRemoteClients = 24;

export const loopbackAddress = /^(?:127\.|::1$)/;

export const servesHttp2ByDefault = (bindAddress: string, nodeVersion: string): boolean =>
  parseInt(nodeVersion, 10) >= minNodeMajorForRemoteClients || loopbackAddress.test(bindAddress);
