// The flags of `frontdesk kube-apiserver`: kube-apiserver's, and no others. What the server itself knows of them are the rows that
// `serve` has; unsupported-flags.ts has the rest.
import {
  configOfProcess,
  flags,
  UsageError,
  type Config,
  type ProcessConfig,
} from '../../apiserver/flags/config.js';
import {
  parseArguments,
  valuesOf,
  type Flag,
  type FlagTable,
} from '../../apiserver/flags/parser/parse.js';
import { processFlags } from '../../apiserver/flags/process-flags.js';
import { clusterFlags, etcdApiFlags, storeFlags } from '../../apiserver/flags/store-flags.js';
import { otherFlags } from './unsupported-flags.js';

/** kube-apiserver has no store, no folder and no page; and no flag of its own that says where webhooks are. */
const ownNames = new Set([
  ...Object.keys({ ...storeFlags, ...clusterFlags, ...etcdApiFlags, ...processFlags }),
  ...['data-dir', 'in-memory', 'kubeconfig', 'storage-layout', 'max-connections'],
  'webhook-service-url',
]);

/** `--anonymous-auth` alone is true, and no word after it belongs to it. */
const asSwitch = (flag: Flag<unknown>): Flag<unknown> =>
  flag.value === 'BOOL' ? { ...flag, value: '' } : flag;

const known: FlagTable = Object.fromEntries(
  Object.entries<Flag<unknown>>(flags)
    .filter(([name]) => !ownNames.has(name))
    .map(([name, flag]) => [name, asSwitch(flag)]),
);

/** What kube-apiserver does by itself. The others are kube-controller-manager's: a suite finds what it made, and nothing else. */
const ownControllers = 'compactor,event-cleaner,flowschema-status-controller';

export const kubeApiserverFlags: FlagTable = {
  ...otherFlags,
  ...known,
  controllers: { ...flags.controllers, fallback: ownControllers },
  'tracing-config-file': processFlags['tracing-config-file'],
};

/** Throws UsageError, in kube-apiserver's words where they are short. */
export function readConfig(argv: readonly string[]): Config & ProcessConfig {
  const { flags: given, words } = parseArguments(kubeApiserverFlags, argv);
  if (words.length > 0)
    throw new UsageError(
      `"kube-apiserver" does not take any arguments, got ${JSON.stringify(words)}`,
    );
  const own = valuesOf(flags, new Map(fallbacks));
  const config = configOfProcess({ ...own, ...given });
  if (config.etcd === undefined) throw new UsageError('--etcd-servers must be specified');
  return config;
}

/** Without a folder: nothing is written but where the flags say. */
const fallbacks = Object.entries(flags).flatMap(([name, { fallback }]): [string, string][] =>
  fallback === undefined || name === 'data-dir' ? [] : [[name, fallback]],
);
