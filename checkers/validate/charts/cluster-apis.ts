// Chooses the `.Capabilities` with which charts are rendered. `validate` contacts no cluster, so it
// describes one: the Kubernetes version that it checks against, the built-in APIs of that version,
// and the APIs of the CRDs in the repository. For example,
// `.Capabilities.APIVersions.Has "example.com/v1/Widget"` is true if a file has the CRD of Widget.
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.ts';
import { capabilitiesOf, matchApi } from '../../repository/helm/api-versions.ts';
import type { Capabilities } from '../../repository/model/chart.ts';
import { readText } from '../../repository/files/source-files.ts';

const crdKindLine = /^kind: *["']?CustomResourceDefinition/m;

/** @param files The files to search for CRDs. */
export function findCapabilities(catalog: KindCatalog, files: readonly string[]): Capabilities {
  const builtInResources = catalog.resources.filter(({ isCustom }) => isCustom !== true);
  let crdTexts: readonly string[] | undefined;
  // The files are searched as text, because CRDs take seconds to parse, and many of them are Helm
  // templates, which are not valid YAML.
  const hasCrd = (api: string): boolean => {
    crdTexts ??= files.map(readText).filter((text) => crdKindLine.test(text));
    const patterns = listCrdPatterns(api);
    return crdTexts.some((text) => patterns.every((pattern) => pattern.test(text)));
  };
  const kubernetesMinorVersion = catalog.release.name;
  return {
    kubeVersion: `${kubernetesMinorVersion}.0`,
    apiVersions: [...new Set(builtInResources.flatMap(capabilitiesOf))],
    hasCrd,
    // The user's cluster may have CRDs from elsewhere. So a chart that stops with `fail` or
    // `required` is rendered again, with all the APIs that its templates look up.
    mayHaveOtherCrds: true,
  };
}

/**
 * Returns patterns for the fields that the CRD of an API has, in YAML or JSON. Those for
 * `example.com/v1/Widget` match `group: example.com`, `name: v1` and `kind: Widget`.
 */
function listCrdPatterns(api: string): RegExp[] {
  const { group = '', version = '', kind } = matchApi(api) ?? {};
  const fields = Object.entries({ group, name: version, ...(kind !== undefined && { kind }) });
  return fields.map(([key, value]) => new RegExp(`\\b${key}"?: *["']?${value}\\b`));
}
