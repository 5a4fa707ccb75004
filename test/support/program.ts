// The entry point that tests start. The bundle is preferred because users run it and it starts
// twice as fast. A build in a separate directory has only the unbundled modules.
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const bundle = fileURLToPath(new URL('../../bundle/commonjs/main.js', import.meta.url));
const modules = fileURLToPath(new URL('../../cli/main.js', import.meta.url));

export const program = existsSync(bundle) ? bundle : modules;
