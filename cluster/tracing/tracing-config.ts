// Parses the TracingConfiguration of --tracing-config-file, which sets the collector endpoint and
// the sampling rate.
import { errorMessage } from '../../runtime/text/error-message.ts';
import { UsageError } from '../flags/config.ts';
import {
  readConfigFile,
  struct,
  configApiVersions,
  type ConfigKind,
} from '../../apiserver/apimachinery/config-file.ts';
import { readSettingsText } from '../../apiserver/apimachinery/settings-text.ts';

export interface TracingConfig {
  /** A plaintext gRPC target: `host:port` or `unix:///path`. */
  readonly endpoint: string;
  /**
   * The fraction of requests to sample. At 0, only requests with a sampled parent span are traced.
   */
  readonly samplingRate: number;
}

const configuration: ConfigKind = {
  kinds: { TracingConfiguration: configApiVersions('v1alpha1', 'v1beta1', 'v1') },
  shape: struct('TracingConfiguration', { endpoint: 'any', samplingRatePerMillion: 'any' }),
};
const perMillion = 1_000_000;

/** @throws UsageError if the file is unreadable or invalid. */
export async function readTracingConfig(path: string): Promise<TracingConfig> {
  try {
    return parseTracingConfig(await readSettingsText(path));
  } catch (error) {
    throw new UsageError(`--tracing-config-file ${path}: ${errorMessage(error)}`);
  }
}

/** @throws Error if the configuration is invalid. */
export function parseTracingConfig(text: string): TracingConfig {
  const { endpoint, samplingRatePerMillion: rate = 0 } = readConfigFile(text, configuration);
  if (typeof rate !== 'number' || !Number.isInteger(rate) || rate < 0 || rate > perMillion)
    throw new Error('samplingRatePerMillion must be a whole number from 0 to 1000000');
  return {
    endpoint: parseGrpcTarget(endpoint ?? 'localhost:4317'),
    samplingRate: rate / perMillion,
  };
}

/**
 * Normalizes a gRPC target. An address without a scheme is equivalent to `dns://`
 * (grpc/doc/naming.md).
 */
function parseGrpcTarget(endpoint: unknown): string {
  const [, scheme = 'dns', address = ''] =
    typeof endpoint === 'string' ? (/^(?:([\w-]+):\/\/)?(.+)$/.exec(endpoint) ?? []) : [];
  if (address === '') throw new Error('endpoint must be an address, such as localhost:4317');
  if (scheme === 'unix') return `unix://${address}`;
  if (scheme !== 'dns')
    throw new Error(`endpoint has the unsupported scheme ${scheme}: use dns, unix or no scheme`);
  return address.slice(address.lastIndexOf('/') + 1);
}
