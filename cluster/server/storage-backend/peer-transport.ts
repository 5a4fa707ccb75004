// Opens the gRPC transport between members, with TLS for https peer URLs.
import { join } from 'node:path';
import type { MemberConfig } from '../../flags/member-config.ts';
import { isSecure } from '../../flags/parser/url-parsers.ts';
import { openPeers, type PeersTls, type PeerTls, type Transport } from '../../../store/index.ts';
import type { ListenerTls } from '../../../runtime/net/listen.ts';
import {
  readKeyPair,
  readListenerTls,
  tlsMaterial,
  type TlsRequest,
} from '../certs/listener-tls.ts';
import { findUncoveredHosts } from '../certs/peer-verification.ts';
import { watchTlsFiles, type TlsReloadDeps } from '../certs/reload-listener-tls.ts';

export interface TransportDeps extends TlsReloadDeps {
  /** Replaces the files of the flags, and the self-signed certificate of etcd's --peer-auto-tls. */
  readonly loadTls?: (() => Promise<PeersTls>) | undefined;
}

/**
 * Returns undefined if there are no peer URLs.
 * @param dataDir Stores the certificate that --peer-auto-tls generates.
 * @param rejected Called when a TLS client is rejected.
 */
export async function openTransport(
  { peers, electionMs }: Pick<MemberConfig, 'peers' | 'electionMs'>,
  dataDir: string | undefined,
  deps: TransportDeps,
  rejected?: (from: string, why: string) => void,
): Promise<Transport | undefined> {
  const { listenUrls, advertiseUrls, tls: files } = peers;
  if (listenUrls.length === 0) return undefined;
  const options = { listenUrls, advertiseUrls, clock: deps.clock, electionMs };
  if (deps.loadTls) return openPeers({ ...options, loadTls: deps.loadTls });
  const directory = dataDir && join(dataDir, 'fixtures', 'peer');
  const request: TlsRequest = { listenerType: 'peer', files, listenUrls, directory, dataDir };
  const latest = await watchTlsFiles(request, deps, () => readPeerTls(request));
  if (latest === undefined) return openPeers(options);
  deps.certificateSources?.push(() => ({
    peer: { certificate: latest().incoming.cert, ca: latest().incoming.trustedCa },
  }));
  const uncovered = findUncoveredHosts(latest().incoming.cert, advertiseUrls.filter(isSecure));
  if (files.certificate !== undefined && uncovered.length > 0)
    deps.log('the peer certificate lacks an advertised address', {
      path: files.certificate,
      address: uncovered.join(),
      advice: 'the other members cannot connect to that address until the certificate names it',
    });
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
