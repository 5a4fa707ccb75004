import {
  matchObject,
  replaceFields,
  unclassifiedError,
} from '../../../apiserver/admission/plugin-helpers.ts';
import { requestOf } from './plugins/admit.ts';

it('matchObject needs the operation, the resource and the group, and no subresource', () => {
  const lines = [
    'CREATE pods',
    'UPDATE pods',
    'CREATE nodes',
    'CREATE pods.example.com',
    'CREATE pods/binding',
  ];
  expect(lines.filter((line) => matchObject(requestOf(line, { object: {} }), '', 'pods'))).toEqual([
    'CREATE pods',
  ]);
});

it('replaceFields removes, changes and adds fields, and keeps their order', () => {
  const object = { a: 1, b: 1 };
  replaceFields(object, { c: 2, b: 2 });
  expect(JSON.stringify(object)).toBe('{"b":2,"c":2}');
});

it('an unclassified error has no reason', () => {
  expect(unclassifiedError('why')).toMatchObject({ code: 500, reason: '', message: 'why' });
});
