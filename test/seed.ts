/** What all random tests share. TEST_SEED chooses their cases, and TEST_TIMES multiplies their number. */
const { TEST_SEED = '1', TEST_TIMES = '0.25' } = process.env;

/** The same in every run unless TEST_SEED is set, so that no test fails by chance. */
export const seed = Number(TEST_SEED);
/** Fixed seeds only repeat themselves, so everyday runs take a quarter of the cases. The release tier takes all. */
export const times = Number(TEST_TIMES);

// With NaN or 0 cases, a loop over them would pass without testing anything.
if (!Number.isSafeInteger(seed) || seed < 0) throw new Error('TEST_SEED must be a whole number, or "random"');
if (!(times > 0)) throw new Error('TEST_TIMES must be a number above 0');

/** @param usual a number of cases, or the time that they may take */
export const scaled = (usual: number): number => Math.ceil(usual * times);
