//! The offered items of `lyncpin-admin`.

/// The admin API: HTTP for health checks, metrics, `lyncpin ctl` and the page.
pub mod admin {
    pub use lyncpin_admin::{
        Account, AccountBook, AccountStore, AccountsChange, AdminCommand, AppearanceView, Author, Availability,
        Backend, BackupParts, BackupView, CallRouteView, CallView, ClusterView, DirectoryColumn, DirectoryEntryView,
        DomainCheck, DomainRefusal, DomainRole, DomainSignIn, Done, DrainEndedView, DrainedView, Event, Figures,
        FrontDeskView, FunctionView, HistoryEntryView, HistoryFiguresView, HistoryView, LinkTestView, LinkView,
        ListedUserView, LogLevelRequest, LogLevelView, MissedCallView, MissingNodeView, NearestView, NodeCommand,
        NodeEvent, NodePointsView, NodeView, NotDone, OPERATOR_HEADER, ParkedCallView, PhoneBackend, PhoneCallState,
        PhoneCallView, PhoneChange, PhoneCommand, PhoneSignedInView, PhoneState, PhoneStatus, PhoneTestView, PhoneView,
        PresencePoolView, PresenceView, QueueView, Readiness, RefusalView, RestoredView, Role, SeenNode, ServiceView,
        SessionColumn, SessionView, ShownPresenceView, SignIn, SkippedView, StartError, TRACE_S_MAX, TakeoverView,
        TraceRequest, Trouble, TroubleSource, TroubleView, TrunkPeerView, TrunkView, UserColumn, UserSourceView,
        UsersFileView, UsersView, VoterView, WaitingCallerView, Works, check_certificate, check_secret, hash_of,
        seconds_until,
    };

    pub use crate::offered::admin_server::AdminServer;
    pub use crate::offered::old_paths::admin::*;
}
