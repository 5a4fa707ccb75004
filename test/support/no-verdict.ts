// A comparison with an upstream program has three results: equal, different, and no verdict. A case
// has no verdict if that program panics, or meets one of its listed bugs. The caller must still check
// that frontdesk does not crash in such a case.

/** A larger share suggests that the exception hides a fault, or that the reference is broken. */
const maxShare = 0.05;

/** @param cases Describes each case that had no verdict, out of `totalCount`. */
export function expectFewWithoutVerdict(cases: readonly unknown[], totalCount: number): void {
  if (cases.length > 0)
    process.stderr.write(
      `No verdict for ${cases.length} of ${totalCount} cases: ${expect.getState().currentTestName}\n`,
    );
  const tooManyWithoutVerdict = cases.length > maxShare * totalCount ? cases : [];
  expect({ totalCount, tooManyWithoutVerdict }).toEqual({ totalCount, tooManyWithoutVerdict: [] });
}
