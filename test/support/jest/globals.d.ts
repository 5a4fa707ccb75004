// Declares Jest's globals for editors. Tests cannot import them, because `@jest/globals` works only
// in Jest's own module loader.
import type * as Globals from '@jest/globals';

declare global {
  const afterAll: typeof Globals.afterAll;
  const afterEach: typeof Globals.afterEach;
  const beforeAll: typeof Globals.beforeAll;
  const beforeEach: typeof Globals.beforeEach;
  const describe: typeof Globals.describe;
  const expect: typeof Globals.expect;
  const it: typeof Globals.it;
  const jest: typeof Globals.jest;
  const test: typeof Globals.test;
}
