// Describes the flags for /flagz, which the group system:monitoring may read. A value is hidden
// unless it is known to be public, so a new flag cannot leak by being forgotten here.
import type { FlagValues } from '../../runtime/options/flag-parser.ts';
import { flags } from './server-flags.ts';

type Values = FlagValues<typeof flags>;
type FlagName = keyof Values;

/** kube-apiserver shows this text in place of a secret. */
const hidden = 'CLASSIFIED';

/** The public flags whose values are not booleans, numbers or single paths. */
const publicTextFlags: ReadonlySet<FlagName> = new Set([
  'advertise-address',
  'advertise-client-urls',
  'api-audiences',
  'authentication-token-webhook-version',
  'authorization-mode',
  'authorization-webhook-version',
  'auto-compaction-mode',
  'auto-compaction-retention',
  'bind-address',
  'cluster-address',
  'console',
  'controllers',
  'crds',
  'disable-admission-plugins',
  'enable-admission-plugins',
  'etcd-prefix',
  'etcd-servers',
  'feature-gates',
  'initial-advertise-peer-urls',
  'initial-cluster',
  'initial-cluster-state',
  'kubelet-preferred-address-types',
  'kubernetes-version',
  'listen-client-urls',
  'listen-metrics-urls',
  'listen-peer-urls',
  'name',
  'objects',
  'oidc-client-id',
  'oidc-groups-claim',
  'oidc-groups-prefix',
  'oidc-issuer-url',
  'oidc-required-claim',
  'oidc-signing-algs',
  'oidc-username-claim',
  'oidc-username-prefix',
  'ready-format',
  'requestheader-allowed-names',
  'requestheader-extra-headers-prefix',
  'requestheader-group-headers',
  'requestheader-uid-headers',
  'requestheader-username-headers',
  'runtime-config',
  'service-account-issuer',
  'service-account-jwks-uri',
  'service-cluster-ip-range',
  'service-node-port-range',
  'simulation-timing',
  'storage-layout',
  'tls-san',
  'webhook-service-url',
] as const);

/**
 * Matches a value that may hold a URL with a user, a query or a fragment. Such a value is hidden
 * whole, because a password can contain any delimiter, including the comma of a list.
 */
const mayHaveCredentials = /:.*[@?#]/s;

/** Returns each flag of `serve` by name, in alphabetical order. An unset flag has an empty value. */
export function describePublicFlags(values: Values): Record<string, string> {
  // Safe because these are the keys of the table from which the type is derived.
  const names = Object.keys(flags).sort() as FlagName[];
  return Object.fromEntries(names.map((name) => [name, describeFlag(name, values)]));
}

function describeFlag(name: FlagName, values: Values): string {
  const value = values[name];
  const placeholder = flags[name].value;
  if (value === undefined) return '';
  if (typeof value === 'number' && placeholder === 'DURATION') return `${value / 1000}s`;
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  const isPublic = placeholder === 'FILE' || placeholder === 'DIR' || publicTextFlags.has(name);
  if (!isPublic) return hidden;
  const text = formatText(name, values);
  return mayHaveCredentials.test(text) ? hidden : text;
}

/** As in kube-apiserver, a list is written as `[a,b]`. */
function formatText(name: FlagName, values: Values): string {
  if (name === 'service-node-port-range') return values[name]?.join('-') ?? '';
  if (name === 'initial-cluster') {
    const members = values[name] ?? [];
    return members.flatMap((it) => it.peerUrls.map((url) => `${it.name}=${url}`)).join();
  }
  const value = values[name];
  return Array.isArray(value) ? `[${value.join()}]` : String(value);
}
