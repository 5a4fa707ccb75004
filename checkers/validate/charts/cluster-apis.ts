// Gives Helm the `.Capabilities` of the cluster that a run stands for: its release, the APIs that it
// serves, and those of the repository's CRDs.
import { writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import type { KindCatalog } from '../../../client/diagnostics/kind-catalog.js';
import { capabilitiesOf, isCustomApi, matchApi } from '../../repository/helm/api-versions.js';
import { copyChart } from '../../repository/helm/dependencies.js';
import type { AskedApis, Capabilities } from '../../repository/model/chart.js';
import type { HelmRun } from '../../repository/model/rendering.js';
import { readText } from '../../repository/source-files.js';
import { listTemplates } from './template-text.js';

/** Captures the group and version of a test such as `.Has "policy/v1beta1"`. */
const versionTest = /(?<=\.Has\s+")([a-z\d.]+\/v\w+)(?=")/g;

export class ClusterApis {
  readonly builtIn: Capabilities;
  readonly #files: readonly string[];
  readonly #directory: string;
  readonly #copies = new Map<string, Promise<string>>();
  #crdTexts: readonly string[] | undefined;

  /** @param files Those in which CRDs are searched for. */
  constructor(catalog: KindCatalog, files: readonly string[], temporaryDirectory: string) {
    const served = catalog.resources.filter(({ isCustom }) => isCustom !== true);
    const apiVersions = [...new Set(served.flatMap(capabilitiesOf))];
    this.builtIn = { kubeVersion: `${catalog.release.name}.0`, apiVersions };
    this.#files = files;
    this.#directory = temporaryDirectory;
  }

  async addTo(run: HelmRun, { readsCapabilities, names }: AskedApis): Promise<HelmRun> {
    const { kubeVersion = '', apiVersions } = this.builtIn;
    const apis = [...apiVersions, ...names.filter((name) => this.#hasCrd(name))];
    const args = [...run.args, `--kube-version=${kubeVersion}`, `--api-versions=${apis.join()}`];
    if (!readsCapabilities) return { ...run, args };
    const path = this.#copies.get(run.path) ?? this.#hideRemovedApis(run.path);
    this.#copies.set(run.path, path);
    return { ...run, args, path: await path };
  }

  /** This searches the text, because CRDs take seconds to parse, and many are templates. */
  #hasCrd(name: string): boolean {
    const { group = '', version = '', kind } = matchApi(name) ?? {};
    const fields = Object.entries({ group, name: version, ...(kind !== undefined && { kind }) });
    const patterns = fields.map(([key, value]) => new RegExp(`\\b${key}"?: *["']?${value}\\b`));
    this.#crdTexts ??= this.#files
      .map(readText)
      .filter((it) => /^kind: *["']?CustomResourceDefinition/m.test(it));
    return this.#crdTexts.some((text) => patterns.every((pattern) => pattern.test(text)));
  }

  /**
   * Without a cluster, Helm claims each API version that its client library knows, even one that
   * was removed, and no flag takes one away. So a chart that tests for such a version is rendered
   * from a copy, in which that test names a version that does not exist.
   */
  async #hideRemovedApis(chart: string): Promise<string> {
    const isRemoved = (name: string): boolean => {
      const api = matchApi(name);
      return api !== undefined && !isCustomApi(api) && !this.builtIn.apiVersions.includes(name);
    };
    const hide = (text: string): string =>
      text.replaceAll(versionTest, (name) => (isRemoved(name) ? `${name}removed` : name));
    const affected = listTemplates(chart).filter((file) => {
      const text = readText(join(chart, file));
      return hide(text) !== text;
    });
    if (affected.length === 0) return chart;
    const copy = await mkdtemp(join(this.#directory, 'chart-'));
    await copyChart(chart, copy);
    for (const file of affected) writeFileSync(join(copy, file), hide(readText(join(chart, file))));
    return copy;
  }
}
