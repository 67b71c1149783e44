//! Turns an ASC CDL into a colour step.

use pixels::colour::{Grade, Step};
use protocol::grade::{Cdl, Decimal};

use crate::math;

pub(crate) fn step(cdl: &Cdl) -> Step {
    let float = |number: Decimal| math::narrow(number.into());
    Step::Grade(Grade {
        slope: cdl.slope.map(float),
        offset: cdl.offset.map(float),
        power: (cdl.power != Cdl::IDENTITY.power).then(|| cdl.power.map(float)),
        saturation: float(cdl.saturation),
    })
}
