// Opens the gRPC transport between members, with TLS for https peer URLs.
import { join } from 'node:path';
import { UsageError } from '../../flags/config.js';
import type { MemberConfig } from '../../flags/member-config.js';
import { isSecure } from '../../flags/parser/url-parsers.js';
import { openPeers, type Transport } from '../../../store/index.js';
import type { Clock } from '../../../runtime/clock.js';
import { readKeyPair, readListenerTls, tlsMaterial } from '../certs/listener-tls.js';

/**
 * Returns undefined if there are no peer URLs.
 * @param dataDir Stores the certificate that --peer-auto-tls generates.
 * @param rejected Called when a TLS client is rejected.
 */
export async function openTransport(
  { peers, electionMs }: Pick<MemberConfig, 'peers' | 'electionMs'>,
  dataDir: string | undefined,
  clock: Clock,
  rejected?: (from: string, why: string) => void,
): Promise<Transport | undefined> {
  const { listenUrls, advertiseUrls, tls: files } = peers;
  if (listenUrls.length === 0) return undefined;
  if (listenUrls.some(isSecure) && !listenUrls.every(isSecure)) {
    throw new UsageError('--listen-peer-urls must be all http or all https');
  }
  const material = await readListenerTls({
    listenerType: 'peer',
    files,
    listenUrls,
    directory: dataDir && join(dataDir, 'fixtures', 'peer'),
  });
  if (material === undefined) return openPeers({ listenUrls, advertiseUrls, clock, electionMs });
  const { trusted, rules } = material;
  const clientKeyPair = files.clientKeyPair
    ? await readKeyPair('peer-client-', files.clientKeyPair.certificate, files.clientKeyPair.key)
    : material;
  return openPeers({
    listenUrls,
    advertiseUrls,
    listenTls: tlsMaterial(material),
    tls: {
      ...rules,
      cert: Buffer.from(clientKeyPair.certificate),
      key: Buffer.from(clientKeyPair.key),
      ...(trusted === undefined ? {} : { ca: Buffer.from(trusted) }),
      insecureSkipVerify: files.auto && files.certificate === undefined,
    },
    ...(rejected && { rejected }),
    clock,
    electionMs,
  });
}
