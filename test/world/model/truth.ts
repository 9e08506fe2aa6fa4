/** Kleene's logic of three values. `maybe` stands where the guide allows both outcomes, or nobody saw the answer. */
export const no = 0;
export const maybe = 0.5;
export const yes = 1;
export type Truth = typeof no | typeof maybe | typeof yes;

export const truthOf = (holds: boolean): Truth => (holds ? yes : no);
export const sureIf = (isSure: boolean): Truth => (isSure ? yes : maybe);
export const not = (truth: Truth): Truth => (truth === maybe ? maybe : truthOf(truth === no));
export const all = (...truths: Truth[]): Truth => (truths.includes(no) ? no : sureIf(!truths.includes(maybe)));
export const any = (...truths: Truth[]): Truth => not(all(...truths.map(not)));

/** The truth of a case that is one of several, when nobody knows which. */
export const whichever = (...truths: Truth[]): Truth => (all(...truths) === any(...truths) ? all(...truths) : maybe);
