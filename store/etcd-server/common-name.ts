// Reads the common name of a client's verified certificate, which can name an etcd user.
import type { Http2Session } from 'node:http2';
import { TLSSocket, type PeerCertificate } from 'node:tls';
import { clientSocketOf } from './authority-repair-stream.ts';

/** Reading a certificate costs more than a whole call, so it is done once per connection. */
const commonNames = new WeakMap<Http2Session, string | undefined>();

export function getCommonName(session: Http2Session): string | undefined {
  if (!commonNames.has(session) && !session.destroyed) {
    const socket = clientSocketOf(session.socket);
    const isVerified = socket instanceof TLSSocket && socket.authorized && !socket.destroyed;
    // The object is empty if the client sent no certificate.
    const certificate: Partial<PeerCertificate> = isVerified ? socket.getPeerCertificate() : {};
    const name: unknown = certificate.subject?.CN;
    commonNames.set(session, typeof name === 'string' ? name : undefined);
  }
  return commonNames.get(session);
}
