// Opens the gRPC transport between members, with TLS for https peer URLs.
import { join } from 'node:path';
import { UsageError } from '../../flags/config.js';
import type { MemberConfig } from '../../flags/member-config.js';
import { isSecure } from '../../flags/parser/url-parsers.js';
import { openPeers, type PeerTls, type Transport } from '../../../store/index.js';
import type { ListenerTls } from '../../../runtime/net/listen.js';
import {
  readKeyPair,
  readListenerTls,
  tlsMaterial,
  type TlsRequest,
} from '../certs/listener-tls.js';
import { watchTlsFiles, type TlsReloadDeps } from '../certs/reload-listener-tls.js';

/**
 * Returns undefined if there are no peer URLs.
 * @param dataDir Stores the certificate that --peer-auto-tls generates.
 * @param rejected Called when a TLS client is rejected.
 */
export async function openTransport(
  { peers, electionMs }: Pick<MemberConfig, 'peers' | 'electionMs'>,
  dataDir: string | undefined,
  deps: TlsReloadDeps,
  rejected?: (from: string, why: string) => void,
): Promise<Transport | undefined> {
  const { listenUrls, advertiseUrls, tls: files } = peers;
  if (listenUrls.length === 0) return undefined;
  if (listenUrls.some(isSecure) && !listenUrls.every(isSecure)) {
    throw new UsageError('--listen-peer-urls must be all http or all https');
  }
  const directory = dataDir && join(dataDir, 'fixtures', 'peer');
  const request: TlsRequest = { listenerType: 'peer', files, listenUrls, directory };
  const latest = await watchTlsFiles(request, deps, () => readPeerTls(request));
  const options = { listenUrls, advertiseUrls, clock: deps.clock, electionMs };
  if (latest === undefined) return openPeers(options);
  deps.certificateSources?.push(() => ({
    peer: { certificate: latest().incoming.cert, ca: latest().incoming.trustedCa },
  }));
  return openPeers({
    ...options,
    listenTls: { ...latest().incoming, latest: () => latest().incoming },
    tls: { ...latest().outgoing, latest: () => latest().outgoing },
    ...(rejected && { rejected }),
  });
}

async function readPeerTls(
  request: TlsRequest,
): Promise<{ readonly incoming: ListenerTls; readonly outgoing: PeerTls } | undefined> {
  const { files } = request;
  const material = await readListenerTls(request);
  if (material === undefined) return undefined;
  const { trusted, rules } = material;
  const clientKeyPair = files.clientKeyPair
    ? await readKeyPair('peer-client-', files.clientKeyPair.certificate, files.clientKeyPair.key)
    : material;
  return {
    incoming: tlsMaterial(material),
    outgoing: {
      ...rules,
      cert: Buffer.from(clientKeyPair.certificate),
      key: Buffer.from(clientKeyPair.key),
      ...(trusted === undefined ? {} : { ca: Buffer.from(trusted) }),
      insecureSkipVerify: files.auto && files.certificate === undefined,
    },
  };
}
