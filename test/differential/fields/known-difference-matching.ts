// Decides whether the entries of known-differences.ts explain a difference. An entry has a `reason`,
// and an `example` for namedCase that it must explain in every run. Its other fields are optional,
// and each narrows it:
//
//   since, until              The first and the last minor release of the real server.
//   kind, verb, subresource   Patterns for the request.
//   path, value               A pattern and a predicate, which one of the changes must both satisfy.
//   codes                     A pattern for the two status codes, with the real one first.
//   realErrors, ourErrors     That server rejects the request, and each error matches the pattern.
//   isUnchanged               The real server responds with the object as it is stored.
//   onlyReal, onlyOurs        Patterns for the lines that the entry explains. If it has one of them,
//                             it explains no other line. If it has neither, it explains all.
//   normalize                 A line is explained only if the other server has one that is equal to
//                             it after this function.
import { minorOf } from '../../../apiserver/releases/release.ts';
import { pathOf } from './cases.ts';
import { knownDifferences } from './known-differences.ts';

/** Returns the entries that hold for a release, such as `1.36`. */
export function knownDifferencesIn(release: string) {
  const minor = minorOf(release);
  return knownDifferences.filter(
    ({ since = minor, until = minor }) => since <= minor && minor <= until,
  );
}

const matches = (pattern, text) => pattern === undefined || pattern.test(text);

const hasOnlyErrors = (pattern, { text }) =>
  pattern === undefined || (text.length > 0 && text.every((error) => pattern.test(error)));

function applies(entry, { base, verb, subresource = '', changes }, real, ours) {
  const isCause = ({ steps, value }) =>
    matches(entry.path, pathOf(steps)) && (entry.value?.(value) ?? true);
  return (
    matches(entry.kind, base.kind) &&
    matches(entry.verb, verb) &&
    matches(entry.subresource, subresource) &&
    changes.some(isCause) &&
    matches(entry.codes, `${real.code[0]} ${ours.code[0]}`) &&
    hasOnlyErrors(entry.realErrors, real) &&
    hasOnlyErrors(entry.ourErrors, ours) &&
    (!entry.isUnchanged || real.isUnchanged)
  );
}

/** `side` is `onlyReal` or `onlyOurs`. */
function explainsLine(entry, difference, side, line) {
  if (!entry.onlyReal && !entry.onlyOurs) return true;
  if (!entry[side]?.test(line)) return false;
  const { normalize } = entry;
  if (!normalize) return true;
  const otherSide = side === 'onlyReal' ? 'onlyOurs' : 'onlyReal';
  return difference[otherSide].some(
    (other) => entry[otherSide].test(other) && normalize(other) === normalize(line),
  );
}

/**
 * Returns the entries of `known` that together explain each line of a difference, because one case can meet
 * several bugs. Returns none if a line is left.
 */
export function explainDifference(known, testCase, real, ours, difference) {
  const entries = known.filter((entry) => applies(entry, testCase, real, ours));
  const entriesByLine = ['onlyReal', 'onlyOurs'].flatMap((side) =>
    difference[side].map((line) =>
      entries.filter((entry) => explainsLine(entry, difference, side, line)),
    ),
  );
  return entriesByLine.some(({ length }) => length === 0) ? [] : [...new Set(entriesByLine.flat())];
}
