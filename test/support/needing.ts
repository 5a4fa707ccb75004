// Declares tests that need a program, a permission or git's history. If that is missing, they fail in
// CI, which must provide it. Elsewhere they are skipped, and jest/plain-summary.mjs says why.
//
// Tests that CI cannot always run call `skip` themselves, and the summary names them too. They need
// another operating system, another version of a program, or root for a real kubelet.

type Declare<Body> = (title: string, body: Body, timeoutMs?: number) => void;

function declareMissing<Body>(need: string, skip: Declare<Body>): Declare<Body> {
  return (title, body) => {
    if (process.env['CI']) {
      it(title, () => {
        throw new Error(`this test needs ${need}, and CI may not skip it`);
      });
    } else skip(`NOT RUN, needs ${need}: ${title}`, body);
  };
}

/** @param need Completes the sentence "This test needs …", and has no colon. */
export const itNeeding = (need: string, isAvailable: boolean): Declare<Parameters<typeof it>[1]> =>
  isAvailable ? it : declareMissing(need, it.skip);

export const describeNeeding = (need: string, isAvailable: boolean): Declare<() => void> =>
  isAvailable ? describe : declareMissing(need, describe.skip);
