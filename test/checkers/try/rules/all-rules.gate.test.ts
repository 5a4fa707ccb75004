import { expect, it } from '@jest/globals';
import { allRules } from '../../../../checkers/try/rules/all-rules.js';
import { examples } from './examples.js';

it('each rule of try has a unique name, and an example in examples.ts', () => {
  expect(allRules.map(({ name }) => name).sort()).toEqual(Object.keys(examples).sort());
});
