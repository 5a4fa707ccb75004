// Checks that the old cluster has stopped. A recovery has no peer certificates, so it cannot ask a
// peer who it is, and any server that accepts a connection at a peer URL counts as that peer.
import { connect } from 'node:net';
import { hostAndPort } from '../../runtime/net/host-and-port.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { MemberInfo } from '../member-api.ts';

const connectTimeoutMs = 3_000;

/** Returns the reason to refuse a recovery, if a peer still answers. */
export async function describeRunningPeers(
  peers: readonly MemberInfo[],
): Promise<string | undefined> {
  const probes = peers.flatMap(({ id, name, peerUrls }) =>
    peerUrls.map(async (url) =>
      (await isListening(url)) ? [`${name || id.toString(16)} (${url})`] : [],
    ),
  );
  const running = (await Promise.all(probes)).flat().sort();
  if (running.length === 0) return undefined;
  return (
    `the old cluster still answers at ${printable(running.join(' and '))}, so a recovery would make two clusters. ` +
    'If it has a quorum and the right data, start this server with --join instead. Otherwise, stop its members. ' +
    'If another program has that address, or two clusters are intended, use --force'
  );
}

function isListening(url: string): Promise<boolean> {
  const [scheme = '', path = ''] = url.split('://', 2);
  const endpoint = scheme.startsWith('unix') ? { path } : hostAndPort(url);
  return new Promise((resolve) => {
    const socket = connect({ ...endpoint, timeout: connectTimeoutMs });
    const finish = (isConnected: boolean) => (): void => {
      socket.destroy();
      resolve(isConnected);
    };
    socket.on('connect', finish(true)).on('timeout', finish(false)).on('error', finish(false));
  });
}
