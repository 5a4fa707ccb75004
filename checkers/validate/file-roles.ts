// Finds out what a file that no kustomization lists is used for, mostly from its path. The answer
// decides how the file is checked. For example, `web/templates/pod.yaml` in a chart is a Go
// template, and checking it as a manifest would report syntax errors.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { getOrCompute } from '../../runtime/collections/collections.ts';
import { fallBackOnError } from '../fall-back-on-error.ts';
import { isInside } from '../repository/files/root.ts';
import { readText } from '../repository/files/source-files.ts';
import { mentionsFile } from '../repository/helm/chart-file.ts';

export type FileRole =
  /** The default: the file may have complete Kubernetes objects. */
  | 'manifest'
  /** A patch for kubeadm, such as `patches/etcd.yaml`. */
  | 'patch'
  /** A file in a chart's `templates/`, or a file with `{{` that a template reads. */
  | 'chart-template'
  /** A chart's values, such as `values.yaml` or `ci/test-values.yaml`. */
  | 'chart-values'
  /** A file that a template reads with `.Files`. */
  | 'chart-data'
  /** CRDs that Helm installs as they are: from `crds/`, or through a template that reads them. */
  | 'chart-crd'
  /** A `.tpl` file in a `templates/` directory that belongs to no chart. It is not checked. */
  | 'other';

export const hasWholeObjects = (role: FileRole): boolean =>
  role === 'manifest' || role === 'chart-crd';

/** kubeadm finds its patches by file name, such as `patches/kube-apiserver0+merge.yaml`. */
const kubeadmPatch =
  /\bpatches[\\/](?:etcd|kube-(?:apiserver|controller-manager|scheduler))[^\\/]*$/;

const isChart = (directory: string): boolean => existsSync(join(directory, 'Chart.yaml'));

/** Whether an upward search ends at a directory: the root of a repository or of the file system. */
const isTopDirectory = (directory: string): boolean =>
  dirname(directory) === directory || existsSync(join(directory, '.git'));

/**
 * Returns the charts at or above an absolute directory within its repository, the nearest first.
 */
export function listChartsAround(directory: string): string[] {
  const own = isChart(directory) ? [directory] : [];
  return isTopDirectory(directory) ? own : [...own, ...listChartsAround(dirname(directory))];
}

/**
 * Matches a file such as `templates/mail.tpl`, which the pre-commit hook passes even if it is in no
 * chart.
 */
const tplInTemplates = /\btemplates[\\/].*\.tpl$/;

/** A values file has `values` in its name, and is beside a Chart.yaml or in the chart's `ci/`. */
function isChartValues(path: string): boolean {
  if (!/values/i.test(basename(path))) return false;
  const directory = dirname(path);
  return isChart(basename(directory) === 'ci' ? dirname(directory) : directory);
}

/**
 * Reads all files below a path, and skips symbolic links, which could lead out of the repository.
 */
function readTextsBelow(path: string): string[] {
  return fallBackOnError([], () => {
    const stats = lstatSync(path);
    if (!stats.isDirectory()) return stats.isFile() ? [readText(path)] : [];
    return readdirSync(path).flatMap((name) => readTextsBelow(join(path, name)));
  });
}

/** Caches what it learns about each directory, because a run asks about thousands of files. */
export class FileRoles {
  readonly #isInTemplatesByDirectory = new Map<string, boolean>();
  /** The nearest chart of each visited directory. */
  readonly #charts = new Map<string, string | undefined>();
  /** The text of all templates, by chart. */
  readonly #templateTexts = new Map<string, string[]>();

  of(file: string): FileRole {
    const path = resolve(file);
    if (this.#isInTemplates(dirname(path))) return 'chart-template';
    if (isChartValues(path)) return 'chart-values';
    if (tplInTemplates.test(path)) return 'other';
    return kubeadmPatch.test(path) ? 'patch' : this.#findRoleInChart(path);
  }

  /**
   * Classifies a file that is neither a template nor a values file, but may still be in a chart.
   */
  #findRoleInChart(path: string): FileRole {
    const directory = dirname(path);
    if (!this.#charts.has(directory)) this.#charts.set(directory, listChartsAround(directory)[0]);
    const chart = this.#charts.get(directory);
    // A Chart.yaml keeps the default role even if a template mentions it, because it is not data.
    if (chart === undefined || basename(path) === 'Chart.yaml') return 'manifest';
    if (isInside(join(chart, 'crds'), path)) return 'chart-crd';
    const templates = getOrCompute(this.#templateTexts, chart, () =>
      readTextsBelow(join(chart, 'templates')),
    );
    // A template may compute the name that it passes to `.Files`, so any use of `.Files` counts as
    // reading everything in `files/`.
    const isInFilesDirectory = isInside(join(chart, 'files'), path);
    // The text can stay empty, because `mentionsFile` reads it only for a file in `templates/`.
    const chartFile = { path, chart, text: '' };
    const readsFile = (template: string): boolean =>
      mentionsFile(template, chartFile) || (template.includes('.Files') && isInFilesDirectory);
    if (!templates.some(readsFile)) return 'manifest';
    const text = readText(path);
    // A template may render the file, as in `tpl (.Files.Get "files/app.yaml") .`.
    if (text.includes('{{')) return 'chart-template';
    return text.includes('CustomResourceDefinition') ? 'chart-crd' : 'chart-data';
  }

  /** Whether a directory is a chart's `templates/`, or is below one. */
  #isInTemplates(directory: string): boolean {
    return getOrCompute(this.#isInTemplatesByDirectory, directory, () => {
      const parent = dirname(directory);
      return (
        (!isTopDirectory(directory) && this.#isInTemplates(parent)) ||
        (basename(directory) === 'templates' && isChart(parent))
      );
    });
  }
}
