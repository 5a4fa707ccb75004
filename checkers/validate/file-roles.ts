// Finds out what a file that no kustomization lists is used for.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { getOrCompute } from '../../runtime/collections.js';
import { fallBackOnError } from '../fall-back-on-error.js';
import { isInside } from '../repository/files/root.js';
import { readText } from '../repository/files/source-files.js';
import { mentionsFile } from '../repository/helm/chart-file.js';

/**
 * The use of a file. `chart-data` is a file that a template reads with `.Files`, `chart-crd` has
 * CRDs that Helm installs as they are, and `other` has no Kubernetes objects.
 */
export type FileRole =
  | 'manifest'
  | 'patch'
  | 'chart-template'
  | 'chart-values'
  | 'chart-data'
  | 'chart-crd'
  | 'other';

export const hasWholeObjects = (role: FileRole): boolean =>
  role === 'manifest' || role === 'chart-crd';

/** kubeadm finds the patches of its control plane Pods by their file names. */
const kubeadmPatch =
  /\bpatches[\\/](?:etcd|kube-(?:apiserver|controller-manager|scheduler))[^\\/]*$/;

const isChart = (directory: string): boolean => existsSync(join(directory, 'Chart.yaml'));

/** Returns the charts at or above an absolute directory within its repository, the nearest first. */
export function listChartsAround(directory: string): string[] {
  const own = isChart(directory) ? [directory] : [];
  const isTop = dirname(directory) === directory || existsSync(join(directory, '.git'));
  return isTop ? own : [...own, ...listChartsAround(dirname(directory))];
}

/**
 * Matches a template outside a chart. The pre-commit hook passes every `.tpl` file, because it
 * cannot tell Helm's from those of other tools.
 */
const otherTemplate = /\btemplates[\\/].*\.tpl$/;

/** A chart has its values beside its Chart.yaml, and those for its tests in `ci/`. */
function isChartValues(path: string): boolean {
  if (!/values/i.test(basename(path))) return false;
  const directory = dirname(path);
  return isChart(basename(directory) === 'ci' ? dirname(directory) : directory);
}

/**
 * Reads all files below a path. It skips symbolic links, which could lead out of the repository.
 */
function readTextsBelow(path: string): string[] {
  return fallBackOnError([], () => {
    const stats = lstatSync(path);
    if (!stats.isDirectory()) return stats.isFile() ? [readText(path)] : [];
    return readdirSync(path).flatMap((name) => readTextsBelow(join(path, name)));
  });
}

export class FileRoles {
  /** Whether each visited directory is in the templates of a chart. */
  readonly #directories = new Map<string, boolean>();
  /** The nearest chart of each visited directory. */
  readonly #charts = new Map<string, string | undefined>();
  readonly #templateTexts = new Map<string, string[]>();

  of(file: string): FileRole {
    const path = resolve(file);
    if (this.#isInTemplates(dirname(path))) return 'chart-template';
    if (isChartValues(path)) return 'chart-values';
    if (otherTemplate.test(path)) return 'other';
    return kubeadmPatch.test(path) ? 'patch' : this.#findRoleInChart(path);
  }

  #findRoleInChart(path: string): FileRole {
    const directory = dirname(path);
    if (!this.#charts.has(directory)) this.#charts.set(directory, listChartsAround(directory)[0]);
    const chart = this.#charts.get(directory);
    if (chart === undefined || basename(path) === 'Chart.yaml') return 'manifest';
    if (isInside(join(chart, 'crds'), path)) return 'chart-crd';
    const templates = getOrCompute(this.#templateTexts, chart, () =>
      readTextsBelow(join(chart, 'templates')),
    );
    // A template may compute the name that it passes to `.Files`, so any use of `.Files` counts as
    // reading everything in `files/`.
    const isRead = (text: string): boolean =>
      mentionsFile(text, { path, chart, text: '' }) ||
      (text.includes('.Files') && isInside(join(chart, 'files'), path));
    if (!templates.some(isRead)) return 'manifest';
    const text = readText(path);
    if (text.includes('{{')) return 'chart-template';
    return text.includes('CustomResourceDefinition') ? 'chart-crd' : 'chart-data';
  }

  #isInTemplates(directory: string): boolean {
    return getOrCompute(this.#directories, directory, () => {
      const parent = dirname(directory);
      const isTop = parent === directory || existsSync(join(directory, '.git'));
      return (
        (!isTop && this.#isInTemplates(parent)) ||
        (basename(directory) === 'templates' && isChart(parent))
      );
    });
  }
}
