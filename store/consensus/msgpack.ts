// MessagePack for what members write into the log and to one another. The package's plain part: its native one makes text
// faster to read, of which there is little here, and a store in memory is to load no native code.
import type * as msgpackr from 'msgpackr';
import * as plain from 'msgpackr/pack';

// as: the part has the whole's types, which it names in a way that ES modules cannot follow.
const { Packr } = plain as unknown as Pick<typeof msgpackr, 'Packr'>;

export const packr = new Packr({ useRecords: false, moreTypes: false, int64AsType: 'bigint' });
