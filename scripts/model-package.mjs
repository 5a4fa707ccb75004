// Locates the package whose models have the descriptions of Kubernetes types and fields.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { fromRoot, readLockfile } from './project.mjs';

export const modelPackageName = '@kubernetes/client-node';

/** Matches V1Pod and CoreV1Event but not V1beta1IPAddress, since only stable versions are served. */
export const stableModelFile = /^dist\/gen\/models\/\w*V[0-9]+[A-Z]\w*\.d\.ts$/;

/**
 * `directory` is the installed package if there is one. Otherwise it is where download-models.mjs
 * puts the files that the build reads.
 */
export function findModelPackage() {
  const installed = `node_modules/${modelPackageName}`;
  const locked = readLockfile('.')[installed];
  assert(locked, `package-lock.json lacks ${modelPackageName}`);
  const { version, integrity } = locked;
  const downloaded = `node_modules/.cache/frontdesk/client-node-${version}`;
  const directory = existsSync(fromRoot(installed, 'package.json')) ? installed : downloaded;
  return { directory, version, integrity };
}
