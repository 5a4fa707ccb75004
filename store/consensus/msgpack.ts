// The MessagePack codec for log entries and peer requests. It uses msgpackr's pure JavaScript
// build, so that an in-memory store loads no native code. The native addon only speeds up string
// decoding, which matters little here.
import type * as msgpackr from 'msgpackr';
import * as plain from 'msgpackr/pack';

// Safe because this entry point has the main package's types, but declares them in a way that ESM
// resolution cannot follow.
const { Packr } = plain as unknown as Pick<typeof msgpackr, 'Packr'>;

export const packr = new Packr({ useRecords: false, moreTypes: false, int64AsType: 'bigint' });
// msgpackr replaces its buffer with one of the same size. The default holds only two Pods.
packr.useBuffer(Buffer.allocUnsafeSlow(64 << 10));
