import { readFileSync } from 'node:fs';
import { runToCompletion } from '../../../apiserver/apimachinery/incremental.ts';
import { applyStrategicMergePatch } from '../../../apiserver/patch/strategic-merge.ts';
import { applyMergePatch } from '../../../apiserver/patch/merge-patch.ts';
import {
  builtInTypeOf,
  createApplyPatch,
  withoutRepeatedItems,
} from '../../../client/apply/apply-patch.ts';
import { pod } from '../../support/objects/objects.ts';
import { widget } from '../../support/objects/owners.ts';
import { combinationsOf, fields, manifestOf, recordingFile } from './patch-cases.ts';

const recording = JSON.parse(readFileSync(recordingFile, 'utf8'));

/** The server stores no empty list, and the order of finalizers has no meaning. */
function resultOf(liveText, patch) {
  const live = JSON.parse(liveText);
  const type = builtInTypeOf(live);
  const result = runToCompletion(
    type ? applyStrategicMergePatch(live, patch, type) : applyMergePatch(live, patch),
  );
  result.metadata.finalizers?.sort();
  return JSON.parse(JSON.stringify(result), (_, value) =>
    value?.length === 0 ? undefined : value,
  );
}

it.each(Object.keys(fields))("the patch for %s has the effect of kubectl's", (title) => {
  const field = fields[title];
  const { liveObjects, patches, patchIndexes } = recording[title];
  for (const [index, input] of combinationsOf(field).entries()) {
    const live = liveObjects[input.live];
    const expected = JSON.parse(patches[patchIndexes[index]]);
    const { patch = {} } =
      createApplyPatch(
        manifestOf(field, input.previous),
        manifestOf(field, input.desired),
        JSON.parse(live),
      ) ?? {};
    // Otherwise kubectl also removes what the live object no longer has.
    if (input.live === input.previous && !field.differsInForm?.(input))
      expect([input, patch]).toEqual([input, expected]);
    else expect([input, resultOf(live, patch)]).toEqual([input, resultOf(live, expected)]);
  }
});

it.each([
  [pod('a'), 'strategic'],
  [widget('a'), 'merge'],
])('the patch for %j has the type %s', (object, type) => {
  expect(createApplyPatch({}, object, {})).toEqual({ type, patch: object });
});

describe('a list whose merge key does not identify its items', () => {
  const tcp = { port: 53, protocol: 'TCP' };
  const udp = { port: 53, protocol: 'UDP' };
  const web = { port: 80 };
  const keyless = { name: 'a' };
  const service = (ports) => ({ apiVersion: 'v1', kind: 'Service', metadata: {}, spec: { ports } });
  const specPatchOf = (...lists) => createApplyPatch(...lists.map(service))?.patch.spec;

  it.each([
    ['an item is added', [tcp], [tcp, udp], [tcp], [tcp, udp]],
    ['two items are added', [], [web, tcp, udp], [], [web, tcp, udp]],
    ['the last item is removed', [web, tcp, udp], [web, tcp], [web, tcp, udp], [web, tcp]],
    ['the first item is removed', [tcp, udp], [udp], [tcp, udp], [udp]],
    ['another key is removed', [tcp, web], [tcp, udp], [tcp, web], [tcp, udp]],
    ['another client has added a key', [tcp], [tcp, udp], [web, tcp], [tcp, udp, web]],
    [
      'another client has repeated the key',
      [{ ...tcp, name: 'a' }],
      [tcp],
      [{ ...tcp, name: 'a' }, udp],
      [tcp, udp],
    ],
    [
      'the server has added a field',
      [],
      [tcp, udp],
      [{ ...tcp, nodePort: 1 }],
      [{ ...tcp, nodePort: 1 }, udp],
    ],
    ['a new item has no key', [], [keyless], [], [keyless]],
    ['a live item has no key', [], [web], [keyless], [web, keyless]],
  ])('is replaced if %s', (_, previous, desired, live, items) => {
    expect(specPatchOf(previous, desired, live)).toEqual({
      ports: [...items, { $patch: 'replace' }],
    });
  });

  it('is left alone if nothing has changed', () => {
    expect(specPatchOf([tcp, udp], [tcp, udp], [tcp, udp])).toBeUndefined();
  });

  it('is merged if only an item with a unique key changes', () => {
    expect(specPatchOf([tcp, udp, keyless], [tcp, udp, web], [tcp, udp]).ports).toEqual([web]);
  });
});

describe('withoutRepeatedItems', () => {
  it('keeps the last item of each key in a map list or a set, and all of an atomic list', () => {
    const [plain, tcp, udp] = [undefined, 'TCP', 'UDP'].map((protocol) => ({
      containerPort: 53,
      protocol,
    }));
    const build = (ports, finalizers) =>
      pod(
        'a',
        { containers: [{ name: 'a', args: ['a', 'a'], ports }], unknown: [1, 1] },
        { finalizers },
      );
    const manifest = build([plain, tcp, udp], ['a', 'a', 'b']);
    expect(withoutRepeatedItems(manifest)).toEqual(build([tcp, udp], ['a', 'b']));
    expect(manifest.metadata.finalizers).toHaveLength(3);
  });

  it('leaves a custom resource and a value of the wrong type alone', () => {
    for (const manifest of [
      { ...widget('a'), spec: [1, 1] },
      pod('a', { volumes: { a: 1 }, hostname: [1, 1] }),
    ])
      expect(withoutRepeatedItems(manifest)).toEqual(manifest);
  });
});
