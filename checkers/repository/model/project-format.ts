// Tells whether a path is a chart, a kustomization or plain manifests.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { findKustomization } from '../kustomize/program.js';

export const isArchive = (path: string): boolean => /\.(tgz|tar\.gz)$/.test(path);

/** A chart may also be named by its Chart.yaml. */
export const chartPathOf = (path: string): string =>
  basename(path) === 'Chart.yaml' ? dirname(path) : path;

export function formatOf(path: string): 'chart' | 'kustomization' | 'manifests' {
  if (isArchive(path) || existsSync(join(chartPathOf(path), 'Chart.yaml'))) return 'chart';
  return findKustomization(path) === undefined ? 'manifests' : 'kustomization';
}

/** Helm downloads a URL, or hands it to a plugin. */
export const isUrl = (file: string): boolean => file.includes('://');

export const isFile = (path: string): boolean =>
  fallBackOnError(false, () => statSync(path).isFile());
