/** Definitions for the reference of the generic schema. */
export default {};
