import { bundlePath } from '../../apiserver/paths.ts';

/** Tests start the bundle, because users run it and it starts faster than the source. */
export const program = bundlePath('commonjs/main.js');
