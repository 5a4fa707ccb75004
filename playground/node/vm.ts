// node:vm for a browser. The server evaluates only the validators that the build has generated.

// oxlint-disable-next-line no-eval -- See above.
export const runInThisContext = (code: string): unknown => globalThis.eval(code);

export const compileFunction = (body: string, parameters: readonly string[]): unknown =>
  runInThisContext(`(function (${parameters.join()}) {${body}\n})`);

/** runtime/time/clock.ts calls this if a browser extension has replaced `Date.now`. */
export const runInNewContext = runInThisContext;
