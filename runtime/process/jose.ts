// Loads jose, the JWT library, on first use, so that it does not add to the startup time.
import type * as JoseModule from 'jose';
import { loadOnDemand } from './file-descriptors.ts';

export type Jose = typeof JoseModule;

/** Exists only in the CommonJS bundle, which cannot use import(). See scripts/build-cjs.mjs. */
declare const importJoseFromCommonJs: (() => Promise<Jose>) | undefined;

export const loadJose = loadOnDemand((): Promise<Jose> =>
  typeof importJoseFromCommonJs === 'function' ? importJoseFromCommonJs() : import('jose'),
);
