// node:perf_hooks for a browser.
export const { performance } = globalThis;
