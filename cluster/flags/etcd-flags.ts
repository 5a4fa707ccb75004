// Flags for using an external etcd. Their names and meanings follow kube-apiserver.
import { dayMs } from '../../runtime/time/time-units.ts';
import { etcdServers, durationIn, keyPrefix } from './parser/value-parsers.ts';
import type { FlagTable } from '../../runtime/options/flag-parser.ts';
import { fileFlag } from './parser/flag-builders.ts';

export const etcdFlags = {
  'etcd-servers': {
    value: 'URL[,URL]',
    isRepeated: true,
    default: undefined,
    help: 'Client URLs of an external etcd cluster (3.4 to 3.7) to use instead of the embedded store.',
    parse: etcdServers,
  },
  'etcd-cafile': fileFlag(
    "CA bundle that verifies the certificates of --etcd-servers. Default: the system's root CAs.",
  ),
  'etcd-certfile': fileFlag('Client certificate to present to --etcd-servers.'),
  'etcd-keyfile': fileFlag('Private key for --etcd-certfile.'),
  'etcd-prefix': {
    value: 'PREFIX',
    default: '/registry',
    help: 'Prefix of the storage keys of all objects.',
    parse: keyPrefix,
  },
  'etcd-compaction-interval': {
    value: 'DURATION',
    default: '5m0s',
    help: 'How often to compact the store. Each compaction retains one interval of history. 0 disables it.',
    parse: durationIn(0, dayMs),
  },
  'etcd-healthcheck-timeout': {
    value: 'DURATION',
    default: '2s',
    help: 'Timeout for the health check of --etcd-servers.',
    parse: durationIn(1, dayMs),
  },
  'etcd-readycheck-timeout': {
    value: 'DURATION',
    default: '2s',
    help: 'Timeout for the readiness check of --etcd-servers.',
    parse: durationIn(1, dayMs),
  },
  'etcd-db-metric-poll-interval': {
    value: 'DURATION',
    default: '30s',
    help: 'Accepted and not used: the database size is read when metrics are scraped.',
    parse: durationIn(0, dayMs),
  },
  'etcd-count-metric-poll-period': {
    value: 'DURATION',
    default: '1m0s',
    help: 'Accepted and not used: objects are counted when metrics are scraped.',
    parse: durationIn(0, dayMs),
  },
} as const satisfies FlagTable;
