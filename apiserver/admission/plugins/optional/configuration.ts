// Checks a plugin's section of --admission-control-config-file.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';

/**
 * Throws if the configuration has the wrong kind or apiVersion. A missing configuration is
 * accepted.
 */
export function checkConfigurationKind(
  configuration: JsonObject | undefined,
  versions: readonly string[],
  kind: string,
): void {
  if (configuration === undefined) return;
  const { apiVersion, kind: actualKind } = configuration;
  if (actualKind === kind && versions.some((version) => version === apiVersion)) return;
  throw new Error(`expected a ${kind} of ${versions.join(', ')}`);
}
