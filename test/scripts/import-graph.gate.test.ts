import { ImportGraph } from '../../scripts/import-graph.mjs';
import { enterRepository } from '../checkers/try/cases/test-repository.ts';

it.each([
  ['static', "import './b.tsx';"],
  ['static', "import $ from './b.tsx';"],
  ['static', "import b, { type B, b$ as c } from './b.tsx';"],
  ['static', "import {\n  // This is a comment.\n  type B,\n} from './b.tsx';"],
  ['static', "import * as b$ from './b.tsx';"],
  ['static', "export * from './b.tsx';"],
  ['type', "import type { B$ } from './b.tsx';"],
  ['type', "export type * as b from './b.tsx';"],
  ['dynamic', "await import(\n  './b.tsx'\n);"],
])('ImportGraph finds a %s import in %j', (kind, text) => {
  enterRepository({ 'a.tsx': text });
  const kindsThatFindIt = ['static', 'type', 'dynamic'].filter((each) =>
    new ImportGraph(process.cwd(), [each]).modulesOf('a.tsx').has('b.tsx'),
  );
  expect(kindsThatFindIt).toEqual([kind]);
});
