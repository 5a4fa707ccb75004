// lmdb exports its open databases, but does not declare that export.
import type { RootDatabase } from 'lmdb';

declare module 'lmdb' {
  export const allDbs: Map<string, RootDatabase>;
}
