// The stand-ins for the parts of Node.js that a browser cannot provide.

export const unavailableError = (feature: string): Error =>
  new Error(
    `the playground has no sockets, files or certificates, so this needs a local cluster (${feature} is not available in a browser)`,
  );

/** Returns a module with the exports of `available`. Any other export throws when it is called. */
export function withUnavailableExports(moduleName: string, available: object): object {
  const missing = new Proxy(
    {},
    {
      get: (_target, name) =>
        typeof name === 'symbol' || name === '__esModule' || name === 'then'
          ? undefined
          : // It is not an arrow function, because classes extend it and `instanceof` tests it.
            function () {
              throw unavailableError(moduleName);
            },
    },
  );
  // The bundler copies a module's own properties and keeps its prototype.
  // Safe because Object.create returns an object.
  return Object.assign(Object.create(missing) as object, available);
}
