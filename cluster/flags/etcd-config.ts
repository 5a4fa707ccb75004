// Builds the configuration for connecting to an external etcd.
import { requireFlag, UsageError, type FlagValues } from '../../runtime/options/flag-parser.ts';
import type { etcdFlags } from './etcd-flags.ts';
import type { MemberConfig } from './member-config.ts';

export interface EtcdConfig {
  readonly endpoints: readonly string[];
  readonly caFile: string | undefined;
  readonly clientFiles: { readonly certificate: string; readonly key: string } | undefined;
  readonly healthTimeoutMs: number;
  readonly readyTimeoutMs: number;
}

/** Returns undefined if the server uses its embedded store. */
export function etcdConfig(
  values: FlagValues<typeof etcdFlags>,
  member: MemberConfig,
): EtcdConfig | undefined {
  const endpoints = values['etcd-servers'];
  const certificate = values['etcd-certfile'];
  const key = values['etcd-keyfile'];
  if ((certificate === undefined) !== (key === undefined)) {
    throw new UsageError('--etcd-certfile and --etcd-keyfile must be specified together');
  }
  if (endpoints === undefined) return undefined;
  const { peers, clients } = member;
  if (peers.listenUrls.length + clients.listenUrls.length > 0) {
    throw new UsageError(
      '--etcd-servers cannot be used with --listen-peer-urls or --listen-client-urls',
    );
  }
  return {
    endpoints,
    caFile: values['etcd-cafile'],
    clientFiles: certificate === undefined || key === undefined ? undefined : { certificate, key },
    healthTimeoutMs: requireFlag(values, 'etcd-healthcheck-timeout'),
    readyTimeoutMs: requireFlag(values, 'etcd-readycheck-timeout'),
  };
}
