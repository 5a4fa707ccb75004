// The globals of Node.js. The build injects them into each module that names one.
export { Buffer } from './buffer.ts';
export { setImmediate } from './timers.ts';

export const process = {
  env: {},
  platform: 'browser',
  arch: 'js',
  versions: { node: '', v8: '' },
  stdout: { isTTY: false },
  cwd: () => '/',
  emitWarning: console.warn,
};
