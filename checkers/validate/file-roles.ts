// Finds out from its path what a file that no kustomization lists is used for.
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { getOrCompute } from '../append.js';

export type FileRole = 'manifest' | 'patch' | 'chart-template' | 'chart-values' | 'other';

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

/** The pre-commit hook passes these files for the sake of charts, but other tools have them too. */
const otherTemplate = /\btemplates[\\/].*\.tpl$/;

/** A chart has its values beside its Chart.yaml, and those for its tests in `ci/`. */
function isChartValues(path: string): boolean {
  if (!/values/i.test(basename(path))) return false;
  const directory = dirname(path);
  return isChart(basename(directory) === 'ci' ? dirname(directory) : directory);
}

export class FileRoles {
  /** Whether each visited directory is in the templates of a chart. */
  readonly #directories = new Map<string, boolean>();

  of(file: string): FileRole {
    const path = resolve(file);
    if (this.#isInTemplates(dirname(path))) return 'chart-template';
    if (isChartValues(path)) return 'chart-values';
    if (otherTemplate.test(path)) return 'other';
    return kubeadmPatch.test(path) ? 'patch' : 'manifest';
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
