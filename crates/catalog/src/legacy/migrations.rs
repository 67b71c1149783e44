//! Pure: the migrations that run when a cluster reaches a format level.

use crate::Catalog;
use crate::context::Context;

impl Catalog {
    /// Migrates the records to the format level that has just begun. A released migration is part
    /// of `apply`, so it keeps even the steps that it repeats.
    pub(crate) fn migrate(&mut self, context: &mut Context) {
        match self.level().number() {
            4 => self.migrate_to_4(context),
            5 => self.migrate_to_5(context),
            6 => self.migrate_to_6(context),
            7 => self.migrate_to_7(context),
            _ => {}
        }
    }

    fn migrate_to_4(&mut self, context: &mut Context) {
        self.queue_all_subtitles(context);
        self.detect_all_documents(context);
    }

    fn migrate_to_5(&mut self, context: &mut Context) {
        self.migrate_to_4(context);
        self.record_earlier_private_guests();
        self.assign_all_folders(context);
        self.repair_separated_subtitles(context);
        self.date_removed_restrictions();
    }

    fn migrate_to_6(&mut self, context: &mut Context) {
        self.migrate_to_4(context);
        self.record_earlier_private_guests();
    }

    fn migrate_to_7(&mut self, context: &mut Context) {
        self.migrate_to_6(context);
        self.disable_orphans(context);
        self.restrict_all_subclips();
        self.reword_texts();
        self.store_all_specs(context);
    }
}
