import { parseRulesFile } from '../../../cluster/test-controls/rules-file.ts';

it('parseRulesFile reads the rules of each document', () => {
  const text = 'faults: [{action: {type: watch-close}}]\n---\nexec: [{exitCode: 2}]\n';
  expect(parseRulesFile(text, 'rules.yaml')).toEqual({
    faults: [{ action: { type: 'watch-close' } }],
    exec: [{ exitCode: 2 }],
  });
});

it.each([
  ['', 'the file has no rules'],
  ['- action: {type: watch-close}', 'expected a rules file'],
  ['exec: [{}]\n---\nfaults: [{}]', 'document 2: faults[0]: action is required'],
  [
    'faults: [{ action: { type: watch-close }, match: { verb: [watch, get] } }]',
    'faults[0]: invalid match.verb "get": this action applies to watch',
  ],
  ['rules: []', 'unknown field "rules"; a rules file has faults, exec'],
  ['exec: [{}, {match: {image: x}}]', 'exec[1]: unknown field "match.image"'],
])('parseRulesFile rejects %j', (text, message) => {
  expect(() => parseRulesFile(text, 'rules.yaml')).toThrow(message);
});
