import { allRules } from '../../../../checkers/try/rules/all-rules.ts';
import { examples } from './examples.ts';

it('each rule of try has a unique name, and an example in examples.ts', () => {
  expect(allRules.map(({ name }) => name).sort()).toEqual(Object.keys(examples).sort());
});
