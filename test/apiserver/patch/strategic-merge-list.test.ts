import { mergeList } from '../../../apiserver/patch/strategic-merge-list.ts';
import { runToCompletion, catchApiError } from './script.ts';

function merge(change) {
  const defaults = { before: [], items: [], key: '' };
  return runToCompletion(
    mergeList({ ...defaults, ...change }, function* (_before, item) {
      yield;
      return item;
    }),
  );
}

it('mergeList drops repeated scalars', () => {
  expect(merge({ before: ['a', 'b', 'a'] })).toEqual(['a', 'b']);
});

it.each([
  [null, 'list elements may not be null'],
  [[], 'lists of lists are not supported'],
  [{}, 'cannot merge lists without merge key'],
])('mergeList rejects the item %j in a list of scalars', (item, message) => {
  for (const side of ['before', 'items']) {
    const error = catchApiError(() => merge({ [side]: [item] }));
    expect((error.cause ?? error).message).toBe(message);
  }
});
