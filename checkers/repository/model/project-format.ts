// Tells whether a path is a chart, a kustomization or plain manifests, and which of those
// have Flux or Argo CD objects.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { findKustomization } from '../kustomize/program.ts';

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

const kindPattern = (names: string): RegExp =>
  new RegExp(`\\bkind["']?\\s*:\\s*["']?(?:${names})\\b`);

/** A text has such an object if it matches both expressions. */
const signs = {
  /** These objects deliver a directory, or generate objects that do. */
  deliveries: [
    /\b(?:kustomize\.toolkit\.fluxcd|fluxcd\.controlplane|argoproj)\.io\/v/,
    kindPattern('Kustomization|ResourceSet|Application|ApplicationSet'),
  ],
  releases: [/\bhelm\.toolkit\.fluxcd\.io\/v/, kindPattern('HelmRelease')],
  /** A delivery needs these objects to find its files. */
  sources: [
    /\b(?:source\.(?:toolkit|extensions)\.fluxcd|fluxcd\.controlplane)\.io\/v/,
    /^kind:\s*["']?(?:GitRepository|HelmChart|ArtifactGenerator|FluxInstance)\b/m,
  ],
} as const;

/** Returns the types of Flux and Argo CD objects that a text seems to have. */
export const listGitOpsTypes = (text: string): (keyof typeof signs)[] =>
  (['deliveries', 'releases', 'sources'] as const).filter((type) =>
    signs[type].every((sign) => sign.test(text)),
  );

/** `flux bootstrap` writes a cluster's first source and Kustomization to this file. */
export const bootstrapFileName = 'gotk-sync.yaml';
