// Gives Helm the `.Capabilities` of the cluster that a run stands for: its release, the APIs that it
// serves, and those of the repository's CRDs.
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { capabilitiesOf, matchApi } from '../../repository/helm/api-versions.js';
import type { Capabilities } from '../../repository/model/chart.js';
import { readText } from '../../repository/files/source-files.js';

/** @param files The files to search for CRDs. */
export function findCapabilities(catalog: KindCatalog, files: readonly string[]): Capabilities {
  const served = catalog.resources.filter(({ isCustom }) => isCustom !== true);
  let crdTexts: readonly string[] | undefined;
  // This searches the text, because CRDs take seconds to parse, and many are templates.
  const hasCrd = (api: string): boolean => {
    const { group = '', version = '', kind } = matchApi(api) ?? {};
    const fields = Object.entries({ group, name: version, ...(kind !== undefined && { kind }) });
    const patterns = fields.map(([key, value]) => new RegExp(`\\b${key}"?: *["']?${value}\\b`));
    crdTexts ??= files
      .map(readText)
      .filter((it) => /^kind: *["']?CustomResourceDefinition/m.test(it));
    return crdTexts.some((text) => patterns.every((pattern) => pattern.test(text)));
  };
  return {
    kubeVersion: `${catalog.release.name}.0`,
    apiVersions: [...new Set(served.flatMap(capabilitiesOf))],
    hasCrd,
    mayHaveOtherCrds: true,
  };
}
