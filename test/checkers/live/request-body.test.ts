import { readSentFields } from '../../../checkers/live/request-body.ts';

it('readSentFields unescapes the path of a JSON patch', () => {
  const value = [{ op: 'add', path: '/metadata/labels/app.kubernetes.io~1name', value: 'web' }];
  expect(readSentFields({ value })).toEqual([
    { metadata: { labels: { 'app.kubernetes.io/name': 'web' } } },
  ]);
});
