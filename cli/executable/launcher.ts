// The entry point of the standalone executable (scripts/build-executable.mjs). It unpacks the npm
// package that the executable embeds, once for each build, and runs it. Native modules and workers
// need real files, and this way both distributions run the same code.
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getAsset } from 'node:sea';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { userCacheDir } from '../../runtime/files/user-cache-dir.ts';
import { hideSecretArguments } from '../../runtime/process/hide-secret-arguments.ts';
import { ignoreDebugSignal } from '../../runtime/process/ignore-debug-signal.ts';
import { ensureUnpacked } from './unpack.ts';

function unpack(): string {
  const build = getAsset('build', 'utf8');
  // A container often runs as a user who has no home directory, or a read-only one.
  const parents = [
    () => join(userCacheDir(), 'frontdesk', 'executable'),
    () => join(tmpdir(), `frontdesk-executable-${process.getuid?.() ?? 'user'}`),
  ];
  const reasons: string[] = [];
  for (const parent of parents) {
    try {
      return ensureUnpacked(parent(), build, () => Buffer.from(getAsset('files')));
    } catch (error) {
      reasons.push(errorMessage(error));
    }
  }
  process.stderr.write(
    `frontdesk: cannot unpack its files: ${reasons.join('; ')}. ` +
      'Set XDG_CACHE_HOME to a writable directory.\n',
  );
  process.exit(1);
}

process.argv[1] = process.execPath;
// The program does both too, but the first run unpacks it for some seconds before that.
ignoreDebugSignal();
hideSecretArguments();
// The sandbox and the Pod network of `test-controller`, and the workers of `try`, start this
// executable in place of `node SCRIPT`.
const [, , script = ''] = process.argv;
const isOwnScript =
  /\/dist\/bundle\/((?:sandbox|network)-main\.cjs|commonjs\/case-worker\.js)$/.test(
    script.replaceAll('\\', '/'),
  );
// The require() of an executable's main script loads only built-in modules.
createRequire(process.execPath)(
  isOwnScript ? script : join(unpack(), 'dist/bundle/commonjs/main.js'),
);
