// Checks a CA that the operator has put into pki/, so that a server does not become ready with
// certificates that no client accepts.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { connect, TLSSocket } from 'node:tls';
import { clientTlsOptions } from '../../runtime/net/tls-options.ts';
import { createServerCertificate, type KeyPair } from './certificates.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';

const requiredUsages = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' };

/**
 * Returns the reason why the CA cannot issue the server's certificates, or undefined if it can.
 * @param hosts The names of the serving certificate, which the CA's name constraints must permit.
 *   It is empty if no client gets that certificate.
 */
export async function findCaProblem(
  ca: KeyPair,
  hosts: readonly string[],
  nowMs: number,
): Promise<string | undefined> {
  const certificate = new X509Certificate(ca.certificate);
  if (!certificate.ca) return 'it lacks the basic constraint CA:TRUE or the key usage keyCertSign';
  const validity = {
    notBeforeMs: certificate.validFromDate.getTime(),
    notAfterMs: certificate.validToDate.getTime(),
  };
  if (validity.notAfterMs < nowMs) return `it expired at ${certificate.validToDate.toISOString()}`;
  const usages = certificate.toLegacyObject().ext_key_usage;
  for (const [name, usage] of Object.entries(requiredUsages))
    if (usages?.includes(usage) === false) return `its extended key usages lack ${name}`;
  try {
    const serving = createServerCertificate(ca, 'kube-apiserver', hosts, validity);
    // A clock that has not been set yet is no fault of the CA, but would fail the handshake.
    if (hosts.length === 0 || validity.notBeforeMs > nowMs) return undefined;
    const reason = await verifyInHandshake(serving, ca);
    return reason && `a certificate for ${hosts.join(', ')} does not verify: ${reason}`;
  } catch (error) {
    return errorMessage(error);
  }
}

/** Resolves to OpenSSL's reason for a rejection. Node.js verifies a chain only in a handshake. */
async function verifyInHandshake(serving: KeyPair, ca: KeyPair): Promise<string | undefined> {
  const [serverEnd, clientEnd] = duplexPair();
  const server = new TLSSocket(serverEnd, {
    isServer: true,
    cert: serving.certificate,
    key: serving.key,
  });
  // The client reports a failure.
  server.on('error', () => undefined);
  const client = connect({
    ...clientTlsOptions({ ca: ca.certificate }),
    socket: clientEnd,
    checkServerIdentity: () => undefined,
  });
  try {
    await once(client, 'secureConnect');
    return undefined;
  } catch (error) {
    return errorMessage(error);
  } finally {
    client.destroy();
    server.destroy();
  }
}
