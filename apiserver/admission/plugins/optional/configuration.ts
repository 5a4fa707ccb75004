// Checks a plugin's section of --admission-control-config-file.
import type { JsonObject } from '../../../apimachinery/kube-object.js';

/**
 * Throws if the configuration has the wrong kind or apiVersion. A missing configuration is
 * accepted.
 */
export function expectConfiguration(
  configuration: JsonObject | undefined,
  versions: readonly string[],
  kind: string,
): void {
  if (configuration === undefined) return;
  const { apiVersion, kind: given } = configuration;
  if (given === kind && versions.some((version) => version === apiVersion)) return;
  throw new Error(`expected a ${kind} of ${versions.join(', ')}`);
}
