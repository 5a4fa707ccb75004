// Flags for the connections to kubelets and to aggregated API servers.
import {
  requireFlag,
  UsageError,
  type FlagTable,
  type FlagValues,
} from '../../runtime/options/flag-parser.ts';
import { boolean, durationIn, list, nonEmpty, oneOf } from './parser/value-parsers.ts';
import { fileFlag } from './parser/flag-builders.ts';

const addressType = oneOf('Hostname', 'InternalDNS', 'InternalIP', 'ExternalDNS', 'ExternalIP');

export const proxyFlags = {
  'kubelet-client-certificate': fileFlag(
    "Client certificate to present to kubelets. Default: one that the server's CA issues.",
  ),
  'kubelet-client-key': fileFlag('Private key for --kubelet-client-certificate.'),
  'kubelet-certificate-authority': fileFlag(
    'CA bundle that verifies the serving certificates of kubelets. If unset, they are not verified.',
  ),
  'kubelet-preferred-address-types': {
    value: 'LIST',
    isRepeated: true,
    default: 'Hostname,InternalDNS,InternalIP,ExternalDNS,ExternalIP',
    help: "Types of a Node's addresses at which to reach its kubelet, in order of preference.",
    parse: (text: string): readonly string[] => list(nonEmpty(text)).map(addressType),
  },
  'kubelet-timeout': {
    value: 'DURATION',
    default: '5s',
    help: 'Timeout for connecting to a kubelet.',
    parse: durationIn(1, 3_600_000),
  },
  'enable-aggregation': {
    value: '',
    default: undefined,
    help: 'Forward requests to the extension API servers that APIServices name. Default: true only with --proxy-client-cert-file.',
    parse: boolean,
  },
  'proxy-client-cert-file': fileFlag(
    'Client certificate to present to extension API servers. Default: one that a generated front-proxy CA issues.',
  ),
  'proxy-client-key-file': fileFlag('Private key for --proxy-client-cert-file.'),
  'aggregator-reject-forwarding-redirect': {
    value: 'BOOL',
    default: 'true',
    help: 'Respond with 502 if an extension API server sends a redirect. If false, the client receives the redirect.',
    parse: boolean,
  },
} as const satisfies FlagTable;

type Values = FlagValues<typeof proxyFlags>;

export interface KeyPairFiles {
  readonly certificate: { readonly flag: string; readonly path: string };
  readonly key: { readonly flag: string; readonly path: string };
}

export interface KubeletConfig {
  readonly clientFiles: KeyPairFiles | undefined;
  readonly caFile: string | undefined;
  readonly addressTypes: readonly string[];
  readonly timeoutMs: number;
}

export interface AggregationConfig {
  readonly clientFiles: KeyPairFiles | undefined;
  readonly rejectsRedirects: boolean;
}

function keyPairFiles(
  values: Values,
  certificateFlag: 'kubelet-client-certificate' | 'proxy-client-cert-file',
  keyFlag: 'kubelet-client-key' | 'proxy-client-key-file',
): KeyPairFiles | undefined {
  const [certificate, key] = [values[certificateFlag], values[keyFlag]];
  if (certificate === undefined && key === undefined) return undefined;
  if (certificate === undefined || key === undefined)
    throw new UsageError(`--${certificateFlag} and --${keyFlag} must be specified together`);
  return {
    certificate: { flag: certificateFlag, path: certificate },
    key: { flag: keyFlag, path: key },
  };
}

export const kubeletConfig = (values: Values): KubeletConfig => ({
  clientFiles: keyPairFiles(values, 'kubelet-client-certificate', 'kubelet-client-key'),
  caFile: values['kubelet-certificate-authority'],
  addressTypes: requireFlag(values, 'kubelet-preferred-address-types'),
  timeoutMs: requireFlag(values, 'kubelet-timeout'),
});

/** Returns undefined if aggregation is off. */
export function aggregationConfig(values: Values): AggregationConfig | undefined {
  const clientFiles = keyPairFiles(values, 'proxy-client-cert-file', 'proxy-client-key-file');
  const isEnabled = values['enable-aggregation'] ?? clientFiles !== undefined;
  if (!isEnabled && clientFiles !== undefined)
    throw new UsageError('--proxy-client-cert-file requires --enable-aggregation');
  const rejectsRedirects = requireFlag(values, 'aggregator-reject-forwarding-redirect');
  return isEnabled ? { clientFiles, rejectsRedirects } : undefined;
}
