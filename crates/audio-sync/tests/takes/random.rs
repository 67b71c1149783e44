//! Deterministic pseudo-random numbers.

/// A xorshift generator.
pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        let mut random = Self(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1);
        for _ in 0..8 {
            random.below(2);
        }
        random
    }

    pub(crate) fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        usize::try_from(self.0 >> 33).expect("31 bits") % end.max(1)
    }

    /// Uniformly distributed between `from` and `to`.
    #[expect(clippy::cast_precision_loss, reason = "a few decimals")]
    pub(crate) fn between(&mut self, from: f32, to: f32) -> f32 {
        from + (to - from) * self.below(1 << 24) as f32 / (1_u32 << 24) as f32
    }

    /// Log-uniformly distributed between `from` and `to`.
    pub(crate) fn scaled(&mut self, from: f32, to: f32) -> f32 {
        self.between(from.ln(), to.ln()).exp()
    }

    /// Noise with a variance of about one.
    pub(crate) fn noise(&mut self) -> f32 {
        self.between(-1.7, 1.7)
    }
}
