/** The limits of counters, on servers and devices alike. */
export const counterLimits = {
  /** Part of the API: a float holds any decimal number of so many digits. What follows them is its noise. */
  digits: 15,
  /** Part of the API: beyond this value, a float does not show an increment by 1. */
  value: Number.MAX_SAFE_INTEGER,
  /** Only later places count as noise because of a large total that the counter has had: enough for any currency. */
  exactPlaces: 8,
  /**
   * When a total may round an amount that no cell holds exactly, such as a third. Below `total` it keeps three places,
   * and at `totalPerAmount` six digits of the amount.
   */
  rounding: { total: 1e12, totalPerAmount: 1e9 },
  /**
   * The log judges a minimum by a sum of floats. If that may be wrong by more than this, the write requires an
   * unchanged document instead.
   */
  minimumError: 1e-8,
} as const;
