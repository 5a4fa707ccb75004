// Loads the library's bundle with a V8 code cache, because most test runners start a process for each
// file, and compiling is most of the time until its first cluster runs. The build bundles this file
// as dist/bundle/commonjs/load.js, through which `import` and `require` share one instance.
import { subscribe } from 'node:diagnostics_channel';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { cachePathFor, cpuMsSince, runScript } from '../runtime/process/v8-code-cache.ts';

function loadLibrary(): unknown {
  const file = join(__dirname, 'all.js');
  // Jest runs each file in a context of its own, whose objects and fake timers the library must
  // use. Only the module loader can run a file there, or apply its source map.
  const isMainContext = runInThisContext('Object') === Object;
  // oxlint-disable-next-line typescript/no-require-imports -- Jest provides this `require`.
  if (!isMainContext || process.sourceMapsEnabled) return require(file);
  const { exports, saveCache, extendCache } = runScript(file, cachePathFor(file, 'library'));
  const startCpu = process.cpuUsage();
  let save = saveCache ?? extendCache;
  const saveOnce = (): void => {
    save?.(cpuMsSince(startCpu));
    save = undefined;
  };
  // Vitest ends its workers without an `exit` event.
  subscribe('frontdesk:cluster-stopped', saveOnce);
  process.once('exit', saveOnce);
  return exports;
}

export const library = loadLibrary();
