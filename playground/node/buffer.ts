// node:buffer for a browser: the `buffer` package, with what Node.js has added since its release.
import type { Buffer as NodeBuffer } from 'node:buffer';
import { Buffer as PackageBuffer } from 'buffer/index.js';

// Safe because the package implements the same API, and only its declarations are older.
export const Buffer = PackageBuffer as unknown as typeof NodeBuffer;

type Method = (this: unknown, ...args: unknown[]) => unknown;

function patch(target: unknown, name: string, wrap: (original: Method) => Method): void {
  // Safe because the callers name methods of Buffer and its prototype.
  const methods = target as Record<string, Method>;
  methods[name] = wrap(methods[name] as Method);
}

// The package's base64 decoder accepts the URL alphabet too.
patch(
  Buffer,
  'from',
  (from) => (value, encoding, length) =>
    from(value, encoding === 'base64url' ? 'base64' : encoding, length),
);

patch(
  Buffer.prototype,
  'toString',
  (toString) =>
    function (encoding, start, end) {
      if (encoding !== 'base64url') return toString.call(this, encoding, start, end);
      const base64 = String(toString.call(this, 'base64', start, end));
      return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    },
);

// In Node.js, these take any Uint8Array.
for (const name of ['equals', 'copy', 'indexOf', 'lastIndexOf'])
  patch(
    Buffer.prototype,
    name,
    (method) =>
      function (other, ...rest) {
        const isPlain = other instanceof Uint8Array && !Buffer.isBuffer(other);
        const argument = isPlain
          ? Buffer.from(other.buffer, other.byteOffset, other.length)
          : other;
        return method.call(this, argument, ...rest);
      },
  );
