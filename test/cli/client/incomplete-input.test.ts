import { explainIncompleteInput } from '../../../cli/client/incomplete-input.ts';

const configMap = (name: string) => `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n`;

const candidate = {
  resource: { groupVersion: 'v1', singular: 'configmap' },
  object: { kind: 'ConfigMap', metadata: { name: 'web' } },
};

function explainWithSkippedFile(text: string) {
  const inputs = { exists: () => true, readSkipped: () => [['skipped.yaml', Buffer.from(text)]] };
  return explainIncompleteInput([candidate], { mergedDocuments: [] }, { filename: 'prod' }, inputs);
}

it('a skipped file prevents pruning if a missing "---" hides the candidate in it', async () => {
  expect(await explainWithSkippedFile(configMap('web') + configMap('next'))).toContain(
    'configmap/web is in skipped.yaml',
  );
});

it('a skipped file allows pruning if it only repeats a key of another object', async () => {
  const text = `${configMap('web-2')}data: {a: x, a: y}`;
  expect(await explainWithSkippedFile(text)).toBeUndefined();
});
