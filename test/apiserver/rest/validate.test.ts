// A field name in a custom resource can be as long as the request body, so reporting errors under
// it must use bounded memory.
import { invalid } from '../../../apiserver/apimachinery/validation/field-error.ts';
import {
  throwIfInvalid,
  throwIfTooManyErrors,
  structuralErrors,
  ruleErrors,
} from '../../../apiserver/rest/validate.ts';
import { catchApiError } from '../patch/script.ts';

it('deduplicates 4,000 errors under a 1 MB field name without formatting all of them', () => {
  const long = 'x'.repeat(1_000_000);
  const errors = Array.from({ length: 4_000 }, (_, i) => invalid(`${long}[${i}]`, i, 'wrong'));
  const object = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
  expect(() => {
    throwIfInvalid({ group: 'example.com', kind: 'Widget' }, object, errors);
  }).toThrow('is invalid');
});

describe('the errors of a write', () => {
  const resource = { group: '', kind: 'Thing', scope: 'Cluster' };
  const object = { metadata: { name: 'A' } };
  const error = (field, message = '') => ({ field, message, reason: 'FieldValueRequired' });

  it.each([
    [3999, 1, 'bc'],
    [4000, 1, 'b'],
    [16, 2 ** 14, 'bc'],
    [17, 2 ** 14, 'b'],
  ])('are examined after %i duplicates of size %i up to %s', (count, size, expected) => {
    const errors = [
      ...Array(count).fill(error('a'.repeat(size), 'a'.repeat(size))),
      ...[...'bcd'].map((it) => error(it)),
    ];
    const { causes } = catchApiError(() => throwIfInvalid(resource, object, errors)).details;
    expect(
      causes
        .slice(1)
        .map(({ field }) => field)
        .join(''),
    ).toBe(expected);
  });

  it('end the validation early at 1,000', () => {
    const check = (count) => () =>
      throwIfTooManyErrors(resource, object, Array(count).fill(error('a')));
    expect(check(999)).not.toThrow();
    expect(check(1000)).toThrow('Thing "A" is invalid');
  });

  it.each([
    ['create', undefined, 'spec'],
    ['update', {}, 'spec'],
    ['status', { subresource: 'status' }, 'status'],
  ])('of a %s come from its own rules', (write, update, part) => {
    const validator = { validate: () => [error('spec')], validateStatus: () => [error('status')] };
    const errors = structuralErrors(
      { validator },
      { ...resource, strategy: { checksNameOn: [write] } },
      object,
      update,
    );
    expect(errors.map(({ field }) => field)).toEqual(['metadata.name', part]);
  });

  it('block the rules of a built-in kind silently, unless they are about an enum', async () => {
    function* validateCel(_object, _old, warn) {
      yield warn('warning');
      return ['error'];
    }
    const write = {
      deps: {},
      resource: { strategy: { validateCel } },
      request: { warn: jest.fn() },
    };
    expect(ruleErrors(write, object, undefined, [error('a')])).toEqual([]);
    expect(
      await ruleErrors(write, object, undefined, [{ reason: 'FieldValueNotSupported' }]),
    ).toEqual(['error']);
    expect(write.request.warn.mock.calls).toEqual([['warning']]);
  });
});
