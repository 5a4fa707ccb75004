// The file of --tracing-config-file, as kube-apiserver has it: where spans go to, and how many of the requests are recorded.
import { readFile } from 'node:fs/promises';
import { UsageError } from '../flags/config.js';
import {
  readConfigFile,
  struct,
  versionsOfConfig,
  type ConfigKind,
} from '../object/config-file.js';
import { decodeText } from '../object/text-encoding.js';

export interface TracingConfig {
  /** gRPC target without TLS: `host:port` or `unix:///path`. */
  readonly endpoint: string;
  /** 0: only requests whose client records its own trace. */
  readonly samplingRate: number;
}

const configuration: ConfigKind = {
  kinds: { TracingConfiguration: versionsOfConfig('v1alpha1', 'v1beta1', 'v1') },
  shape: struct('TracingConfiguration', { endpoint: 'any', samplingRatePerMillion: 'any' }),
};
const perMillion = 1_000_000;

/** Throws UsageError. */
export async function readTracingConfig(path: string): Promise<TracingConfig> {
  try {
    return tracingConfig(decodeText(await readFile(path)));
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new UsageError(`--tracing-config-file ${path}: ${why}`);
  }
}

/** Throws an Error that says what is wrong. */
export function tracingConfig(text: string): TracingConfig {
  const { endpoint, samplingRatePerMillion: rate = 0 } = readConfigFile(text, configuration);
  if (typeof rate !== 'number' || !Number.isInteger(rate) || rate < 0 || rate > perMillion)
    throw new Error('samplingRatePerMillion must be a whole number from 0 to 1000000');
  return { endpoint: targetOf(endpoint ?? 'localhost:4317'), samplingRate: rate / perMillion };
}

/** `dns://` is what a bare address means anyway (grpc/doc/naming.md). */
function targetOf(endpoint: unknown): string {
  const [, scheme = 'dns', rest = ''] =
    typeof endpoint === 'string' ? (/^(?:([\w-]+):\/\/)?(.+)$/.exec(endpoint) ?? []) : [];
  if (rest === '') throw new Error('endpoint must be an address, such as localhost:4317');
  if (scheme === 'unix') return `unix://${rest}`;
  if (scheme !== 'dns')
    throw new Error(`endpoint has the scheme ${scheme}: there are none, dns and unix`);
  return rest.slice(rest.lastIndexOf('/') + 1);
}
