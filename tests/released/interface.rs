//! The interface of Lyncpin 0.5.0, @generated once from its documentation. Do not edit it.

use super::{any, spawnable};
use actix::Actor;
use actix::Addr;
use actix::Handler;
use actix::Recipient;
use actix::dev::MessageResponse;
use actix_rt::ArbiterHandle;
use arc_swap::ArcSwap;
use bytes::Bytes;
use clap::Args;
use clap::CommandFactory;
use clap::FromArgMatches;
use clap::Parser;
use clap::Subcommand;
use clap::ValueEnum;
use clap_complete::Shell;
use futures_util::future::BoxFuture;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::BoxStream;
use inventory::Collect;
use lyncpin::actor::alone::Modes;
use lyncpin::actor::failover::switchover::HandedOver;
use lyncpin::actor::failover::takeover::Stopped;
use lyncpin::actor::flow::FlowOptions;
use lyncpin::actor::link::LinkActor;
use lyncpin::actor::link::features::FeatureProbe;
use lyncpin::actor::link::phone_probe::PhoneProbe;
use lyncpin::actor::link::phone_probe::Registered;
use lyncpin::actor::messages::Bind;
use lyncpin::actor::messages::FromLink;
use lyncpin::actor::messages::HasCalls;
use lyncpin::actor::messages::Invoke;
use lyncpin::actor::messages::Prepare;
use lyncpin::actor::messages::Recovered;
use lyncpin::actor::messages::SessionNotice;
use lyncpin::actor::messages::StopForSwitchover;
use lyncpin::actor::messages::StopOutcome;
use lyncpin::actor::messages::Unbind;
use lyncpin::actor::node::NameOf;
use lyncpin::actor::node::dialog_services::DialogRequest;
use lyncpin::actor::node::dialog_services::DialogServices;
use lyncpin::actor::node::far_flows::FarFlows;
use lyncpin::actor::node::flows::FlowHandle;
use lyncpin::actor::node::flows::Flows;
use lyncpin::actor::node::hops::DeliveryStatus;
use lyncpin::actor::node::hops::Hops;
use lyncpin::actor::node::hops::Wanted;
use lyncpin::actor::node::last_takeover::LastTakeover;
use lyncpin::actor::node::last_takeover::Takeover;
use lyncpin::actor::node::link_status::AskStatus;
use lyncpin::actor::node::link_status::DrainLink;
use lyncpin::actor::node::link_status::LinkStatus;
use lyncpin::actor::node::link_status::StartLink;
use lyncpin::actor::node::links::LinkEntry;
use lyncpin::actor::node::links::LinkMail;
use lyncpin::actor::node::live_calls::CallsOfOne;
use lyncpin::actor::node::live_calls::LiveCalls;
use lyncpin::actor::node::refusals::Refusals;
use lyncpin::actor::node::refusals::RefusedSignIn;
use lyncpin::actor::node::routes::Entered;
use lyncpin::actor::node::routes::Routes;
use lyncpin::actor::node::session_handle::LastFlows;
use lyncpin::actor::node::session_handle::MailboxPermit;
use lyncpin::actor::node::session_handle::NotTaken;
use lyncpin::actor::node::session_handle::RouteAgain;
use lyncpin::actor::node::session_handle::SessionHandle;
use lyncpin::actor::node::session_handle::SessionMail;
use lyncpin::actor::node::takeovers::Lost;
use lyncpin::actor::node::takeovers::Takeovers;
use lyncpin::actor::peers::PeerReceiver;
use lyncpin::actor::record::resolve::Expected;
use lyncpin::actor::router::relay::Offer;
use lyncpin::actor::router::relay::PeerReply;
use lyncpin::actor::router::relay::Taking;
use lyncpin::actor::session::SessionActor;
use lyncpin::actor::session::Supervised;
use lyncpin::admin::Account;
use lyncpin::admin::AccountBook;
use lyncpin::admin::AccountChange;
use lyncpin::admin::AccountStore;
use lyncpin::admin::AccountView;
use lyncpin::admin::AccountsChange;
use lyncpin::admin::AdminCommand;
use lyncpin::admin::AdminServer;
use lyncpin::admin::AppearanceView;
use lyncpin::admin::Author;
use lyncpin::admin::Availability;
use lyncpin::admin::Backend;
use lyncpin::admin::BackupParts;
use lyncpin::admin::BackupView;
use lyncpin::admin::CallRouteView;
use lyncpin::admin::ClusterView;
use lyncpin::admin::DirectoryColumn;
use lyncpin::admin::DirectoryEntryView;
use lyncpin::admin::DomainCheck;
use lyncpin::admin::DomainRefusal;
use lyncpin::admin::DomainRole;
use lyncpin::admin::DomainSignIn;
use lyncpin::admin::Done;
use lyncpin::admin::DrainEndedView;
use lyncpin::admin::DrainedView;
use lyncpin::admin::EnteredUser;
use lyncpin::admin::Figures;
use lyncpin::admin::FrontDeskView;
use lyncpin::admin::FunctionView;
use lyncpin::admin::HistoryEntryView;
use lyncpin::admin::HistoryFiguresView;
use lyncpin::admin::HistoryView;
use lyncpin::admin::ImportChangeView;
use lyncpin::admin::ImportView;
use lyncpin::admin::LinkTestView;
use lyncpin::admin::LinkView;
use lyncpin::admin::ListedUserView;
use lyncpin::admin::LogLevelRequest;
use lyncpin::admin::LogLevelView;
use lyncpin::admin::MeView;
use lyncpin::admin::MissedCallView;
use lyncpin::admin::MissingNodeView;
use lyncpin::admin::NearestView;
use lyncpin::admin::NewAccount;
use lyncpin::admin::NodeCommand;
use lyncpin::admin::NodeEvent;
use lyncpin::admin::NodePointsView;
use lyncpin::admin::NodeView;
use lyncpin::admin::ParkedCallView;
use lyncpin::admin::PhoneBackend;
use lyncpin::admin::PhoneCallState;
use lyncpin::admin::PhoneCallView;
use lyncpin::admin::PhoneChange;
use lyncpin::admin::PhoneCommand;
use lyncpin::admin::PhoneSignedInView;
use lyncpin::admin::PhoneState;
use lyncpin::admin::PhoneStatus;
use lyncpin::admin::PhoneTestView;
use lyncpin::admin::PhoneView;
use lyncpin::admin::PresencePoolView;
use lyncpin::admin::PresenceView;
use lyncpin::admin::QueueView;
use lyncpin::admin::Readiness;
use lyncpin::admin::RefusalView;
use lyncpin::admin::RestoredView;
use lyncpin::admin::RowProblemView;
use lyncpin::admin::SeenNode;
use lyncpin::admin::ServiceView;
use lyncpin::admin::SessionColumn;
use lyncpin::admin::SessionView;
use lyncpin::admin::ShownPresenceView;
use lyncpin::admin::SignedInView;
use lyncpin::admin::SkippedView;
use lyncpin::admin::TakeoverView;
use lyncpin::admin::TraceRequest;
use lyncpin::admin::TroubleSource;
use lyncpin::admin::TroubleView;
use lyncpin::admin::TrunkPeerView;
use lyncpin::admin::TrunkView;
use lyncpin::admin::UserColumn;
use lyncpin::admin::UserSourceView;
use lyncpin::admin::UsersFileView;
use lyncpin::admin::UsersView;
use lyncpin::admin::VoterView;
use lyncpin::admin::WaitingCallerView;
use lyncpin::admin::Works;
use lyncpin::cli::Cli;
use lyncpin::cli::certs::Certs;
use lyncpin::cli::certs::Made;
use lyncpin::cli::check_config::CheckConfig;
use lyncpin::cli::check_directory::CheckDirectory;
use lyncpin::cli::check_phones::CheckPhones;
use lyncpin::cli::completions::Completions;
use lyncpin::cli::ctl::Ctl;
use lyncpin::cli::dial_plan::DialPlanCommand;
use lyncpin::cli::dial_plan::Test;
use lyncpin::cli::exit_watch::ExitWatch;
use lyncpin::cli::lab::BalancerPart;
use lyncpin::cli::lab::PoolPart;
use lyncpin::cli::serve::Prepared;
use lyncpin::cli::serve::Serve;
use lyncpin::cli::up::Up;
use lyncpin::cli::users::Add;
use lyncpin::cli::witness::Witness;
use lyncpin::client::ConnectError;
use lyncpin::client::EventAnswer;
use lyncpin::client::FrontEnd;
use lyncpin::client::FrontEndOptions;
use lyncpin::client::Io;
use lyncpin::client::Missed;
use lyncpin::client::Operation;
use lyncpin::client::OperationResult;
use lyncpin::client::Product;
use lyncpin::client::RccUser;
use lyncpin::client::RecentHistory;
use lyncpin::client::RefreshMethod;
use lyncpin::client::Refreshed;
use lyncpin::client::Secure;
use lyncpin::client::SignInError;
use lyncpin::client::SignedIn;
use lyncpin::client::Spread;
use lyncpin::client::StreamedHistory;
use lyncpin::client::Surprise;
use lyncpin::client::Unanswered;
use lyncpin::client::UserOptions;
use lyncpin::client::Violation;
use lyncpin::clock::Clock;
use lyncpin::config::Admin;
use lyncpin::config::ApplicationSession;
use lyncpin::config::AstDb;
use lyncpin::config::Backup;
use lyncpin::config::CallRecords;
use lyncpin::config::Checked;
use lyncpin::config::Cluster;
use lyncpin::config::ClusterTls;
use lyncpin::config::Config;
use lyncpin::config::Cti;
use lyncpin::config::CtiAddress;
use lyncpin::config::DialChannel;
use lyncpin::config::DialRule;
use lyncpin::config::Facts;
use lyncpin::config::HepAddress;
use lyncpin::config::Host;
use lyncpin::config::Invalid;
use lyncpin::config::LastGood;
use lyncpin::config::LdapAddress;
use lyncpin::config::Lines;
use lyncpin::config::ListenAddress;
use lyncpin::config::LogFormat;
use lyncpin::config::LogLevel;
use lyncpin::config::Mail;
use lyncpin::config::MailSecurity;
use lyncpin::config::NotText;
use lyncpin::config::Pace;
use lyncpin::config::PeerName;
use lyncpin::config::PhonePage;
use lyncpin::config::PhoneSystem;
use lyncpin::config::PoolAddress;
use lyncpin::config::Presence;
use lyncpin::config::PresencePool;
use lyncpin::config::Problem;
use lyncpin::config::Secret;
use lyncpin::config::SecretError;
use lyncpin::config::SecretSource;
use lyncpin::config::Severity;
use lyncpin::config::SideEffect;
use lyncpin::config::Sip;
use lyncpin::config::TalkEvents;
use lyncpin::config::Teams;
use lyncpin::config::Text;
use lyncpin::config::Tls;
use lyncpin::config::Trace;
use lyncpin::config::Transport;
use lyncpin::config::TrunkCode;
use lyncpin::config::TrunkSide;
use lyncpin::config::UserEntry;
use lyncpin::config::VoterRole;
use lyncpin::config::WithoutQuorum;
use lyncpin::csta::CallInSnapshot;
use lyncpin::csta::Capabilities;
use lyncpin::csta::ConnectionId;
use lyncpin::csta::ConnectionListItem;
use lyncpin::csta::DeviceRef;
use lyncpin::csta::Document;
use lyncpin::csta::EventBody;
use lyncpin::csta::Failure;
use lyncpin::csta::Features;
use lyncpin::csta::ForwardItem;
use lyncpin::csta::LocalState;
use lyncpin::csta::MonitorObject;
use lyncpin::csta::Namespace;
use lyncpin::csta::Outcome;
use lyncpin::csta::PartyInSnapshot;
use lyncpin::csta::Payload;
use lyncpin::csta::RedirectionRef;
use lyncpin::csta::XmlError;
use lyncpin::csta::tree::Element;
use lyncpin::csta::tree::Tree;
use lyncpin::csta::writer::Writer;
use lyncpin::cti::BoxedStream;
use lyncpin::cti::ByteStream;
use lyncpin::cti::Connecting;
use lyncpin::cti::Driver;
use lyncpin::cti::EncodeError;
use lyncpin::cti::LinkBroken;
use lyncpin::cti::LinkFailed;
use lyncpin::cti::Output;
use lyncpin::cti::Registration;
use lyncpin::cti::ServiceId;
use lyncpin::cti::asterisk::AsteriskDriver;
use lyncpin::cti::asterisk::block::Action;
use lyncpin::cti::asterisk::block::Block;
use lyncpin::cti::asterisk::block::BlockError;
use lyncpin::cti::asterisk::block::BlockReader;
use lyncpin::cti::centre::CentreAccount;
use lyncpin::cti::centre::CentreAsk;
use lyncpin::cti::centre::CentreBoard;
use lyncpin::cti::centre::CentreFault;
use lyncpin::cti::centre::CentreReport;
use lyncpin::cti::centre::Phone;
use lyncpin::cti::csta::CstaDriver;
use lyncpin::cti::csta::app_session::AppSession;
use lyncpin::cti::csta::app_session::LoginInfo;
use lyncpin::cti::csta::frame::FrameReader;
use lyncpin::cti::csta::invoke::InvokeTable;
use lyncpin::cti::csta::invoke::NoInvokeId;
use lyncpin::cti::dmcc::DmccDriver;
use lyncpin::cti::icws::Accounts;
use lyncpin::cti::icws::AccountsError;
use lyncpin::cti::icws::HttpConnector;
use lyncpin::cti::icws::IcwsDriver;
use lyncpin::cti::icws::sse::EventReader;
use lyncpin::cti::icws::wire::Arrival;
use lyncpin::cti::icws::wire::LineError;
use lyncpin::cti::icws::wire::LineReader;
use lyncpin::cti::icws::wire::Method;
use lyncpin::directory::Column;
use lyncpin::directory::ContactsFile;
use lyncpin::directory::DirectoryWatch;
use lyncpin::directory::FileUsers;
use lyncpin::directory::Import;
use lyncpin::directory::LoadedContacts;
use lyncpin::directory::MemoryLimit;
use lyncpin::directory::NewContacts;
use lyncpin::directory::Reload;
use lyncpin::directory::Table;
use lyncpin::directory::UsersList;
use lyncpin::directory::active_directory::Cause;
use lyncpin::directory::active_directory::DomainAccount;
use lyncpin::directory::active_directory::DomainAccounts;
use lyncpin::directory::active_directory::LeftOut;
use lyncpin::directory::active_directory::LeftOutAccounts;
use lyncpin::directory::active_directory::LoadTls;
use lyncpin::directory::active_directory::LogOn;
use lyncpin::directory::active_directory::NotRead;
use lyncpin::directory::active_directory::NotSignedIn;
use lyncpin::directory::active_directory::WhyLeftOut;
use lyncpin::directory::workbook::UsersSheet;
use lyncpin::directory::workbook::WorkbookError;
use lyncpin::gateway::Conversation;
use lyncpin::gateway::Gateway;
use lyncpin::gateway::NodeBackend;
use lyncpin::gateway::SiteAccounts;
use lyncpin::gateway::StartingBackend;
use lyncpin::gateway::WitnessBackend;
use lyncpin::history::Figure;
use lyncpin::history::Point;
use lyncpin::history::Query;
use lyncpin::history::Span;
use lyncpin::id::Moment;
use lyncpin::id::SessionId;
use lyncpin::lab::balancer::Balancer;
use lyncpin::lab::graph::Counts;
use lyncpin::lab::graph::Graph;
use lyncpin::lab::icws::Centre;
use lyncpin::lab::lines::ControlClient;
use lyncpin::lab::load_generator::CommandResult;
use lyncpin::lab::load_generator::Counted;
use lyncpin::lab::load_generator::LoadGeneratorOptions;
use lyncpin::lab::load_generator::LoadGeneratorStatus;
use lyncpin::lab::load_generator::LoadMix;
use lyncpin::lab::load_generator::LoadResults;
use lyncpin::lab::load_generator::RollCall;
use lyncpin::lab::pair::Addresses;
use lyncpin::lab::pair::Pair;
use lyncpin::lab::pbx::AddDevicesError;
use lyncpin::lab::pbx::Applied;
use lyncpin::lab::pbx::CallSeen;
use lyncpin::lab::pbx::Connection;
use lyncpin::lab::pbx::Device;
use lyncpin::lab::pbx::DeviceRange;
use lyncpin::lab::pbx::DeviceView;
use lyncpin::lab::pbx::Did;
use lyncpin::lab::pbx::Due;
use lyncpin::lab::pbx::Faults;
use lyncpin::lab::pbx::Forward;
use lyncpin::lab::pbx::HistoryPage;
use lyncpin::lab::pbx::Inconsistent;
use lyncpin::lab::pbx::Later;
use lyncpin::lab::pbx::LinkSeen;
use lyncpin::lab::pbx::Model;
use lyncpin::lab::pbx::ModelOptions;
use lyncpin::lab::pbx::NumberPlan;
use lyncpin::lab::pbx::Occurrence;
use lyncpin::lab::pbx::OutsideDoes;
use lyncpin::lab::pbx::OutsideRule;
use lyncpin::lab::pbx::PartyKind;
use lyncpin::lab::pbx::PartySeen;
use lyncpin::lab::pbx::PbxLab;
use lyncpin::lab::pbx::PbxOptions;
use lyncpin::lab::pbx::PlanRule;
use lyncpin::lab::pbx::RequestError;
use lyncpin::lab::pbx::SessionTurn;
use lyncpin::lab::pbx::Sessions;
use lyncpin::lab::pbx::SharedPbx;
use lyncpin::lab::pbx::Snapshots;
use lyncpin::lab::pbx::Stats;
use lyncpin::lab::pbx::StatusSeen;
use lyncpin::lab::pbx_control::PbxControl;
use lyncpin::lab::pool::ClientAction;
use lyncpin::lab::pool::PoolLab;
use lyncpin::lab::pool::PoolOptions;
use lyncpin::lab::process::Launch;
use lyncpin::lab::process::Process;
use lyncpin::lab::random::Rng;
use lyncpin::lab::trunk::Answering;
use lyncpin::lab::trunk::Dial;
use lyncpin::lab::trunk::PeerOptions;
use lyncpin::lab::trunk::SeenCall;
use lyncpin::lab::trunk::Sides;
use lyncpin::lab::users::HistoryFileError;
use lyncpin::lab::users::Meter;
use lyncpin::lab::users::PopulationError;
use lyncpin::lab::users::Timing;
use lyncpin::lab::users::UsersError;
use lyncpin::lab::users::UsersOptions;
use lyncpin::lab::views::PhoneCalls;
use lyncpin::lab::webhook_receiver::Behaviour;
use lyncpin::lab::workload::CallFailure;
use lyncpin::lab::workload::Caller;
use lyncpin::lab::workload::Mix;
use lyncpin::lab::workload::Players;
use lyncpin::lab::workload::Results;
use lyncpin::lab::workload::Shift;
use lyncpin::lab::workload::Step;
use lyncpin::lab::workload::Workload;
use lyncpin::logging::BadFilter;
use lyncpin::machine::device::DeviceId;
use lyncpin::machine::dial_plan::BadPattern;
use lyncpin::machine::dial_plan::By;
use lyncpin::machine::dial_plan::Rule;
use lyncpin::machine::dial_plan::Translated;
use lyncpin::machine::dialog::Dialog;
use lyncpin::machine::dialog::NotADialog;
use lyncpin::machine::dialog::Refresh;
use lyncpin::machine::dialog_kind::DialogKind;
use lyncpin::machine::directory::Appearance;
use lyncpin::machine::directory::AppearanceRef;
use lyncpin::machine::directory::EntryFault;
use lyncpin::machine::directory::SharedStation;
use lyncpin::machine::effect::EndReason;
use lyncpin::machine::effect::NextHop;
use lyncpin::machine::input::Retire;
use lyncpin::machine::link::Beat;
use lyncpin::machine::link::Heartbeat;
use lyncpin::machine::link::Jitter;
use lyncpin::machine::link::LinkRequest;
use lyncpin::machine::link::LinkState;
use lyncpin::machine::link::LinkTiming;
use lyncpin::machine::link::LoginRefusal;
use lyncpin::machine::link::OpenAsks;
use lyncpin::machine::link::ServiceKind;
use lyncpin::machine::link::SystemStatus;
use lyncpin::machine::link::Ticket;
use lyncpin::machine::number::NumberError;
use lyncpin::machine::number::Numbers;
use lyncpin::machine::order::Place;
use lyncpin::machine::out_of_dialog::NodeState;
use lyncpin::machine::out_of_dialog::Outside;
use lyncpin::machine::outbox::InFlight;
use lyncpin::machine::outbox::Lane;
use lyncpin::machine::outbox::Outbox;
use lyncpin::machine::personal_phone::AnsweredElsewhere;
use lyncpin::machine::personal_phone::DismissedCall;
use lyncpin::machine::personal_phone::MissedCall;
use lyncpin::machine::personal_phone::PersonalPhone;
use lyncpin::machine::personal_phone::PhoneAccount;
use lyncpin::machine::personal_phone::PhoneSignIn;
use lyncpin::machine::phone_book::Contact;
use lyncpin::machine::phone_book::NamedPhone;
use lyncpin::machine::phone_book::NamesOfUsers;
use lyncpin::machine::phone_book::PhoneBook;
use lyncpin::machine::phone_book::Search;
use lyncpin::machine::presence::CentreStatus;
use lyncpin::machine::presence::EndpointStates;
use lyncpin::machine::presence::LyncPresence;
use lyncpin::machine::presence::document::BatchAction;
use lyncpin::machine::presence::document::Categories;
use lyncpin::machine::presence::document::Category;
use lyncpin::machine::presence::document::DocumentError;
use lyncpin::machine::presence::document::ExpireType;
use lyncpin::machine::presence::document::Notification;
use lyncpin::machine::presence::document::Part;
use lyncpin::machine::presence::document::Publication;
use lyncpin::machine::presence::document::Publish;
use lyncpin::machine::presence::document::ResourceList;
use lyncpin::machine::presence::document::RoamingData;
use lyncpin::machine::presence::document::StateKind;
use lyncpin::machine::presence::document::SubscriptionResult;
use lyncpin::machine::presence::document::WrongVersion;
use lyncpin::machine::presence::pool::Pool;
use lyncpin::machine::presence::rules::UserState;
use lyncpin::machine::presence::rules::UserType;
use lyncpin::machine::profile::Switches;
use lyncpin::machine::recovery::Recovery;
use lyncpin::machine::refusal::TryLater;
use lyncpin::machine::routing::Location;
use lyncpin::machine::routing::NotRouted;
use lyncpin::machine::routing::Owner;
use lyncpin::machine::routing::Router;
use lyncpin::machine::routing::Sequence;
use lyncpin::machine::routing::SignInResult;
use lyncpin::machine::routing::SignIns;
use lyncpin::machine::selection::LinkCountRefused;
use lyncpin::machine::selection::Selection;
use lyncpin::machine::session::Monitor;
use lyncpin::machine::session::OpenQuestions;
use lyncpin::machine::session::Session;
use lyncpin::machine::session::Unconfirmed;
use lyncpin::machine::session::Waiting;
use lyncpin::machine::session_timer::Agreed;
use lyncpin::machine::session_timer::Refresher;
use lyncpin::machine::tel::Tel;
use lyncpin::machine::text_rows::TextRows;
use lyncpin::machine::transaction::AnswerBody;
use lyncpin::machine::transaction::Answered;
use lyncpin::machine::transaction::AnsweredRing;
use lyncpin::machine::transaction::OpenRequest;
use lyncpin::machine::transaction::RemoteCSeq;
use lyncpin::machine::transaction::ReplyPath;
use lyncpin::machine::trunk::AnsweredInLync;
use lyncpin::machine::trunk::Begun;
use lyncpin::machine::trunk::Reason;
use lyncpin::machine::trunk::Side;
use lyncpin::machine::trunk::sdp::Description;
use lyncpin::machine::user_import::UserImport;
use lyncpin::machine::user_list::ListedUser;
use lyncpin::machine::user_list::People;
use lyncpin::machine::user_list::Source;
use lyncpin::machine::user_list::merge::Conflict;
use lyncpin::machine::user_list::merge::Merged;
use lyncpin::machine::user_list::merge::SourceEntry;
use lyncpin::machine::user_list::merge::Unused;
use lyncpin::mutant::Mutant;
use lyncpin::presence::ConnectPool;
use lyncpin::presence::LyncPresences;
use lyncpin::presence::PoolState;
use lyncpin::presence::PresenceState;
use lyncpin::presence::RulesFile;
use lyncpin::presence::pool::PoolEvent;
use lyncpin::presence::pool::PoolMemory;
use lyncpin::presence::pool::PoolRequest;
use lyncpin::sip::CSeq;
use lyncpin::sip::Headers;
use lyncpin::sip::Malformed;
use lyncpin::sip::NameAddr;
use lyncpin::sip::StartLine;
use lyncpin::sip::Uri;
use lyncpin::sip::Via;
use lyncpin::sip::stream::Framer;
use lyncpin::sip::stream::StreamFault;
use lyncpin::store::Commit;
use lyncpin::store::CommitRefused;
use lyncpin::store::RecordBody;
use lyncpin::store::cluster_node::ClusterNode;
use lyncpin::store::cluster_node::ClusterNodeError;
use lyncpin::store::cluster_node::StatusSource;
use lyncpin::store::cluster_node::exit_watch::ExitNotice;
use lyncpin::store::lone_store::LoneStore;
use lyncpin::store::pair_clock::Compared;
use lyncpin::store::pair_clock::PairClock;
use lyncpin::store::peers::PeerHandler;
use lyncpin::store::site::Edit;
use lyncpin::store::site::EditError;
use lyncpin::store::voter::LocalVoter;
use lyncpin::supervision::child::ChildHandle;
use lyncpin::supervision::child::Exit;
use lyncpin::supervision::child::ProbeReply;
use lyncpin::supervision::child::Starter;
use lyncpin::supervision::child::StopSignal;
use lyncpin::supervision::dynamic::DynamicEvent;
use lyncpin::supervision::dynamic::DynamicSupervisor;
use lyncpin::supervision::dynamic::Executor;
use lyncpin::supervision::dynamic::NotStarted;
use lyncpin::supervision::intensity::Intensity;
use lyncpin::supervision::intensity::Window;
use lyncpin::supervision::poison::Poison;
use lyncpin::supervision::running::RunningSupervisor;
use lyncpin::supervision::spec::ChildSpec;
use lyncpin::supervision::spec::Restart;
use lyncpin::supervision::spec::StartFailed;
use lyncpin::supervision::supervisor::Ended;
use lyncpin::supervision::supervisor::Strategy;
use lyncpin::supervision::supervisor::Supervisor;
use lyncpin::supervision::supervisor::SupervisorEvent;
use lyncpin::supervision::supervisor::SupervisorNotStarted;
use lyncpin::trace::Capture;
use lyncpin::trace::Collector;
use lyncpin::trace::Ends;
use lyncpin::trace::Line;
use lyncpin::trace::TooMany;
use lyncpin::trace::Tracing;
use lyncpin::trace::Way;
use lyncpin::transport::Announced;
use lyncpin::transport::BadName;
use lyncpin::transport::CertificateFacts;
use lyncpin::transport::ClientCertificates;
use lyncpin::transport::ClientPurpose;
use lyncpin::transport::ClientTls;
use lyncpin::transport::ClientTlsOptions;
use lyncpin::transport::ConnectOptions;
use lyncpin::transport::Copies;
use lyncpin::transport::FileForm;
use lyncpin::transport::KeptEngine;
use lyncpin::transport::ListenOptions;
use lyncpin::transport::Listener;
use lyncpin::transport::NamePattern;
use lyncpin::transport::OpenFiles;
use lyncpin::transport::Peer;
use lyncpin::transport::Refused;
use lyncpin::transport::Reloaded;
use lyncpin::transport::RustlsEngine;
use lyncpin::transport::Secured;
use lyncpin::transport::Stream;
use lyncpin::transport::TlsClient;
use lyncpin::transport::TlsEngine;
use lyncpin::transport::TlsError;
use lyncpin::transport::TlsFiles;
use lyncpin::transport::TlsOptions;
use lyncpin::transport::TlsRefused;
use lyncpin::trunk::Ask;
use lyncpin::trunk::Moved;
use lyncpin::trunk::PeerState;
use lyncpin::trunk::TrunkState;
use lyncpin::users::Difference;
use lyncpin::users::FaultyUser;
use lyncpin::users::FileRead;
use lyncpin::users::Head;
use lyncpin::users::Imported;
use lyncpin::users::InUse;
use lyncpin::users::ListedEntry;
use lyncpin::users::OwnContacts;
use lyncpin::users::SourceTrouble;
use lyncpin::users::UserList;
use lyncpin::users::UserRefused;
use lyncpin_cluster::Body;
use lyncpin_cluster::Claim;
use lyncpin_cluster::Claims;
use lyncpin_cluster::CommitError;
use lyncpin_cluster::EnvelopeError;
use lyncpin_cluster::FencedStore;
use lyncpin_cluster::Incarnation;
use lyncpin_cluster::Limit;
use lyncpin_cluster::Machine;
use lyncpin_cluster::Member;
use lyncpin_cluster::MemoryStore;
use lyncpin_cluster::Notice;
use lyncpin_cluster::Pending;
use lyncpin_cluster::Snapshot;
use lyncpin_cluster::Watch;
use lyncpin_cluster::Watched;
use lyncpin_cluster::apply::Applier;
use lyncpin_cluster::apply::Builder;
use lyncpin_cluster::apply::Opened;
use lyncpin_cluster::backoff::Backoff;
use lyncpin_cluster::backup::Reader;
use lyncpin_cluster::delta::Delta;
use lyncpin_cluster::dns::DnsError;
use lyncpin_cluster::dns::SrvRecord;
use lyncpin_cluster::health::Obstacle;
use lyncpin_cluster::health::Probe;
use lyncpin_cluster::log::DiskSnapshots;
use lyncpin_cluster::log::Identity;
use lyncpin_cluster::log::OpenError;
use lyncpin_cluster::log::disk::Disk;
use lyncpin_cluster::log::disk::Visitor;
use lyncpin_cluster::log::files::FileDisk;
use lyncpin_cluster::log::memory::MemoryDisk;
use lyncpin_cluster::log::sled::SledDisk;
use lyncpin_cluster::log::store_disk::StoreDisk;
use lyncpin_cluster::messages::AppendAnswer;
use lyncpin_cluster::node::LocalNode;
use lyncpin_cluster::node::NodeOptions;
use lyncpin_cluster::peer::Acceptor;
use lyncpin_cluster::peer::AskError;
use lyncpin_cluster::peer::Dates;
use lyncpin_cluster::peer::ReadPem;
use lyncpin_cluster::peer::Relay;
use lyncpin_cluster::peer::TlsFailure;
use lyncpin_cluster::raft::LogId;
use lyncpin_cluster::raft::SnapshotMeta;
use lyncpin_cluster::raft::StoredMembership;
use lyncpin_cluster::raft::Types;
use lyncpin_cluster::recover::RecoverError;
use lyncpin_cluster::removed::Removed;
use lyncpin_cluster::replica::Proposed;
use lyncpin_cluster::replica::Replica;
use lyncpin_cluster::snapshot_format::SnapshotDecoder;
use lyncpin_cluster::snapshot_format::SnapshotImage;
use lyncpin_cluster::snapshot_store::SnapshotStore;
use lyncpin_cluster::snapshot_transfer::ChunkSource;
use lyncpin_cluster::snapshot_transfer::SnapshotTransfer;
use lyncpin_cluster::standings::Exclusion;
use lyncpin_cluster::standings::Fate;
use lyncpin_cluster::standings::PeerProblem;
use lyncpin_cluster::standings::Standing;
use lyncpin_cluster::stop_notice::ExitMessage;
use lyncpin_cluster::timers::Timers;
use lyncpin_cluster::wire::Hello;
use lyncpin_cluster::wire::StopNotice;
use openraft::ChangeMembers;
use openraft::EntryPayload;
use openraft::Membership;
use openraft::RaftTypeConfig;
use openraft::errors::RaftError;
use openraft::impls::BoxedErrorSource;
use openraft::network::NetSnapshot;
use openraft::network::RaftNetworkFactory;
use openraft::network::RaftNetworkV2;
use openraft::raft::AppendEntriesRequest;
use openraft::raft::AppendResult;
use openraft::raft::SnapshotResponse;
use openraft::raft::VoteRequest;
use openraft::raft::VoteResponse;
use openraft::storage::RaftLogReader;
use openraft::storage::RaftLogStorage;
use openraft::storage::RaftSnapshotBuilder;
use openraft::storage::RaftStateMachine;
use openraft::type_config::alias::EntryOf;
use openraft::type_config::alias::LeaderIdOf;
use openraft::type_config::alias::LogIdOf;
use openraft::type_config::alias::SnapshotMetaOf;
use openraft::type_config::alias::SnapshotOf;
use openraft::type_config::alias::StoredMembershipOf;
use openraft::type_config::alias::VoteOf;
use openraft::vote::RaftLeaderId;
use parking_lot::RwLockReadGuard;
use rustls::ClientConfig;
use serde::Serialize;
use serde::de::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::borrow::Borrow;
use std::borrow::Cow;
use std::boxed::Box;
use std::clone::Clone;
use std::cmp::Eq;
use std::cmp::Ord;
use std::cmp::PartialEq;
use std::cmp::PartialOrd;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::collections::HashMap;
use std::collections::VecDeque;
use std::convert::AsRef;
use std::convert::From;
use std::convert::Infallible;
use std::convert::Into;
use std::default::Default;
use std::fmt::Debug;
use std::fmt::Display;
use std::fs::File;
use std::future::Future;
use std::hash::Hash;
use std::io::Error;
use std::io::ErrorKind;
use std::io::Write;
use std::iter::IntoIterator;
use std::iter::Iterator;
use std::marker::Copy;
use std::marker::Send;
use std::marker::Sync;
use std::marker::Unpin;
use std::net::IpAddr;
use std::net::SocketAddr;
use std::ops::Deref;
use std::ops::Fn;
use std::ops::FnMut;
use std::ops::FnOnce;
use std::ops::Range;
use std::ops::RangeInclusive;
use std::option::Option;
use std::panic::RefUnwindSafe;
use std::panic::UnwindSafe;
use std::path::Path;
use std::path::PathBuf;
use std::pin::Pin;
use std::process::Command;
use std::process::ExitCode;
use std::process::ExitStatus;
use std::result::Result;
use std::slice::Iter;
use std::str::FromStr;
use std::string::String;
use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::Weak;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;
use std::task::Context;
use std::task::Poll;
use std::time::Duration;
use std::vec::Vec;
use tokio::io::AsyncRead;
use tokio::io::AsyncWrite;
use tokio::io::DuplexStream;
use tokio::net::TcpListener;
use tokio::net::TcpStream;
use tokio::net::ToSocketAddrs;
use tokio::net::UnixStream;
use tokio::runtime::Handle;
use tokio::sync::Mutex;
use tokio::task::JoinError;
use tokio::task::JoinHandle;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio::time::Sleep;
use utoipa::ToSchema;
use zip::result::ZipError;

use lyncpin::actor as _;
use lyncpin::actor::adoption as _;
use lyncpin::actor::alone as _;
const _: () = {
    fn new<V>(voter: V, clock: Clock) -> Modes<V> where V: LocalVoter { <Modes<V>>::new(voter, clock) }
    fn voter<'this, V>(it: &'this Modes<V>) -> &'this V where V: LocalVoter { <Modes<V>>::voter(it) }
    async fn begin<V>(it: &mut Modes<V>) -> Result<(lyncpin::machine::alone::Mode, lyncpin::store::Records), CommitRefused> where V: LocalVoter { <Modes<V>>::begin(it).await }
    async fn serve<V>(it: &mut Modes<V>, node: &Arc<lyncpin::actor::node::Node>) where V: LocalVoter { <Modes<V>>::serve(it, node).await }
    async fn until_over<V>(it: &mut Modes<V>, node: &lyncpin::actor::node::Node) where V: LocalVoter { <Modes<V>>::until_over(it, node).await }
    fn traits<V>(it: Modes<V>) -> impl Send where V: Send { it }
    fn traits_2<V>(it: Modes<V>) -> impl Sync where V: Sync { it }
    fn traits_3<V>(it: Modes<V>) -> impl Unpin where V: Unpin { it }
};
use lyncpin::actor::book as _;
use lyncpin::actor::child as _;
use lyncpin::actor::door as _;
use lyncpin::actor::doubt as _;
use lyncpin::actor::dynamic as _;
use lyncpin::actor::failover as _;
use lyncpin::actor::failover::handover as _;
const _: () = { fn run(node: Arc<lyncpin::actor::node::Node>) -> impl Future<Output = Infallible> { lyncpin::actor::failover::handover::run(node) } };
use lyncpin::actor::failover::successor as _;
const _: () = { async fn prepare(node: &lyncpin::actor::node::Node, sessions: Vec<SessionId>) -> Taking { spawnable(lyncpin::actor::failover::successor::prepare(node, sessions)).await } };
const _: () = {
    async fn take(node: &Arc<lyncpin::actor::node::Node>, offers: &[Offer]) -> Taking { spawnable(lyncpin::actor::failover::successor::take(node, offers)).await }
    async fn take_2(node: &Arc<lyncpin::actor::node::Node>, offers: &[Offer]) -> Taking { spawnable(lyncpin::actor::handover::take(node, offers)).await }
};
use lyncpin::actor::failover::switchover as _;
const _: () = {
    fn fields(it: HandedOver) { let HandedOver { moved, stayed, pause_max } = it; let _: (usize, usize, Duration) = (moved, stayed, pause_max); }
    fn other_path(it: lyncpin::actor::handover::HandedOver) -> HandedOver { it }
    fn traits(it: HandedOver) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn hand_over(node: &Arc<lyncpin::actor::node::Node>, successor: &str, is_wanted: impl Fn() -> bool) -> HandedOver { lyncpin::actor::failover::switchover::hand_over(node, successor, is_wanted).await }
    async fn hand_over_2(node: &Arc<lyncpin::actor::node::Node>, successor: &str, is_wanted: impl Fn() -> bool) -> HandedOver { lyncpin::actor::handover::hand_over(node, successor, is_wanted).await }
};
use lyncpin::actor::failover::takeover as _;
const _: () = {
    fn variants(it: Stopped) { match it {
        Stopped::Fenced => {}
        Stopped::StoreClosed => {}
    } }
    fn traits(it: Stopped) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn run(node: &Arc<lyncpin::actor::node::Node>, peers: &dyn lyncpin::store::peers::Peers, notices: Watch) -> Stopped { spawnable(lyncpin::actor::failover::takeover::run(node, peers, notices)).await }
    async fn run_2(node: &Arc<lyncpin::actor::node::Node>, peers: &dyn lyncpin::store::peers::Peers, notices: Watch) -> Stopped { spawnable(lyncpin::actor::adoption::attend(node, peers, notices)).await }
};
const _: () = {
    fn take_over_soon(node: &lyncpin::actor::node::Node) { lyncpin::actor::failover::takeover::take_over_soon(node) }
    fn take_over_soon_2(node: &lyncpin::actor::node::Node) { lyncpin::actor::adoption::adopt_soon(node) }
};
use lyncpin::actor::features as _;
use lyncpin::actor::flow as _;
const _: () = {
    fn variants(it: lyncpin::actor::flow::FlowEnd) { match it {
        lyncpin::actor::flow::FlowEnd::ClosedByPeer => {}
        lyncpin::actor::flow::FlowEnd::ClosedByUs => {}
        lyncpin::actor::flow::FlowEnd::Malformed => {}
        lyncpin::actor::flow::FlowEnd::HeadTimeout => {}
        lyncpin::actor::flow::FlowEnd::WriteTimeout => {}
        lyncpin::actor::flow::FlowEnd::TooSlow => {}
        lyncpin::actor::flow::FlowEnd::Broken => {}
    } }
    fn is_broken(it: lyncpin::actor::flow::FlowEnd) -> bool { lyncpin::actor::flow::FlowEnd::is_broken(it) }
    fn name(it: lyncpin::actor::flow::FlowEnd) -> &'static str { lyncpin::actor::flow::FlowEnd::name(it) }
    fn traits(it: lyncpin::actor::flow::FlowEnd) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: FlowOptions) { let FlowOptions { limits, head_timeout_ms } = it; let _: (lyncpin::sip::stream::Limits, u64) = (limits, head_timeout_ms); }
    fn other_path(it: lyncpin::actor::node::flows::FlowOptions) -> FlowOptions { it }
    fn traits(it: FlowOptions) -> impl Clone + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::actor::flow::connection as _;
const _: () = {
    async fn accept(node: Arc<lyncpin::actor::node::Node>, stream: Stream, peer: SocketAddr, secure: bool) { spawnable(lyncpin::actor::flow::connection::accept(node, stream, peer, secure)).await }
    async fn accept_2(node: Arc<lyncpin::actor::node::Node>, stream: Stream, peer: SocketAddr, secure: bool) { spawnable(lyncpin::actor::door::welcome(node, stream, peer, secure)).await }
};
use lyncpin::actor::flow::outbound as _;
const _: () = { async fn open_ahead(node: &Arc<lyncpin::actor::node::Node>, hop: NextHop) -> std::io::Result<()> { spawnable(lyncpin::actor::flow::outbound::open_ahead(node, hop)).await } };
const _: () = {
    fn send(node: &Arc<lyncpin::actor::node::Node>, hop: NextHop, wanted: Wanted) -> Option<lyncpin::machine::input::FlowId> { lyncpin::actor::flow::outbound::send(node, hop, wanted) }
    fn send_2(node: &Arc<lyncpin::actor::node::Node>, hop: NextHop, wanted: Wanted) -> Option<lyncpin::machine::input::FlowId> { lyncpin::actor::hops::send(node, hop, wanted) }
};
const _: () = { async fn run<S>(stream: S, handle: &FlowHandle, options: FlowOptions, tap: &lyncpin::trace::Tap, on_message: impl FnMut(Box<lyncpin::sip::Message>)) -> lyncpin::actor::flow::FlowEnd where S: AsyncRead + AsyncWrite + Unpin { lyncpin::actor::flow::run::<S>(stream, handle, options, tap, on_message).await } };
use lyncpin::actor::flows as _;
use lyncpin::actor::handover as _;
use lyncpin::actor::history_entries as _;
const _: () = { fn length(ms: u64) -> String { lyncpin::actor::history_entries::length(ms) } };
const _: () = { fn of_session(session: &Session, entry: lyncpin::history::Entry) -> lyncpin::history::Entry { lyncpin::actor::history_entries::of_session(session, entry) } };
use lyncpin::actor::hops as _;
use lyncpin::actor::intensity as _;
use lyncpin::actor::link as _;
const _: () = {
    fn mail(addr: &Addr<LinkActor>) -> LinkMail { LinkActor::mail(addr) }
    fn on_centre(it: LinkActor, on_centre: Arc<dyn Fn(CentreReport) + Send + Sync>) -> LinkActor { LinkActor::on_centre(it, on_centre) }
    fn on_phones(it: LinkActor, on_phones: Arc<dyn Fn(Vec<NamedPhone>, bool) + Send + Sync>) -> LinkActor { LinkActor::on_phones(it, on_phones) }
    fn start_in(it: LinkActor, node: &Arc<lyncpin::actor::node::Node>, entry: Arc<LinkEntry>, start: impl FnOnce(LinkActor) -> Addr<LinkActor>) { LinkActor::start_in(it, node, entry, start) }
    fn on_sent(it: LinkActor, on_sent: Box<dyn Fn(Ticket, &SessionId) + Send>) -> LinkActor { LinkActor::on_sent(it, on_sent) }
    fn new(config: Cti, driver: Box<dyn Driver>, connector: Arc<dyn lyncpin::cti::Connector>) -> LinkActor { LinkActor::new(config, driver, connector) }
    fn counting(it: LinkActor, times_up: Arc<AtomicU64>) -> LinkActor { LinkActor::counting(it, times_up) }
    fn on_unreadable(it: LinkActor, on_unreadable: Arc<dyn Fn() + Send + Sync>) -> LinkActor { LinkActor::on_unreadable(it, on_unreadable) }
    fn while_it_may(it: LinkActor, may_act: Arc<dyn Fn() -> bool + Send + Sync>) -> LinkActor { LinkActor::while_it_may(it, may_act) }
    fn tapped(it: LinkActor, tap: Arc<lyncpin::trace::Tap>) -> LinkActor { LinkActor::tapped(it, tap) }
    fn watch_state(it: &LinkActor) -> tokio::sync::watch::Receiver<LinkState> { LinkActor::watch_state(it) }
    fn traits(it: LinkActor) -> impl Actor<Context = actix::Context<LinkActor>> + Handler<lyncpin::actor::messages::AskCentre, Result = ()> + Handler<Bind, Result = ()> + Handler<HasCalls, Result = ()> + Handler<Invoke, Result = ()> + Handler<lyncpin::actor::messages::Lease, Result = ()> + Handler<Prepare, Result = ()> + Handler<Recovered, Result = ()> + Handler<Unbind, Result = ()> + Handler<AskStatus, Result = LinkStatus> + Handler<DrainLink, Result = ()> + Handler<StartLink, Result = ()> + Handler<lyncpin::supervision::child::Order, Result = ()> + Send + Unpin { it }
};
use lyncpin::actor::link::features as _;
const _: () = {
    fn other_path(it: lyncpin::actor::features::FeatureProbe) -> FeatureProbe { it }
    fn new(entry: Arc<LinkEntry>, link_handle: Arc<LinkMail>) -> FeatureProbe { FeatureProbe::new(entry, link_handle) }
    fn traits(it: FeatureProbe) -> impl Actor<Context = actix::Context<FeatureProbe>> + Handler<FromLink, Result = ()> + Send + Sync + Unpin { it }
};
use lyncpin::actor::link::phone_probe as _;
const _: () = {
    fn new(id: SessionId, link_handle: Arc<LinkMail>, devices: Vec<String>, answer: tokio::sync::oneshot::Sender<Registered>) -> PhoneProbe { PhoneProbe::new(id, link_handle, devices, answer) }
    fn traits(it: PhoneProbe) -> impl Actor<Context = actix::Context<PhoneProbe>> + Handler<FromLink, Result = ()> + Send + Sync + Unpin { it }
};
const _: () = { fn alias(it: Registered) { let _: BTreeMap<String, bool> = it; } };
use lyncpin::actor::links as _;
use lyncpin::actor::live_calls as _;
use lyncpin::actor::mail as _;
use lyncpin::actor::messages as _;
const _: () = {
    fn fields(it: lyncpin::actor::messages::AskCentre) { let lyncpin::actor::messages::AskCentre(field0) = it; let _: (CentreAsk,) = (field0,); }
    fn traits(it: lyncpin::actor::messages::AskCentre) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Bind) { let Bind { session, inbox, has_calls } = it; let _: (SessionId, Recipient<FromLink>, bool) = (session, inbox, has_calls); }
    fn other_path(it: lyncpin::actor::mail::Bind) -> Bind { it }
    fn traits(it: Bind) -> impl actix::Message<Result = ()> + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: FromLink) { match it {
        FromLink::Up { generation } => { let _: (u64,) = (generation,); }
        FromLink::Down => {}
        FromLink::Settled { ask, result } => { let _: (ServiceId, Result<Outcome, LinkFailed>) = (ask, result); }
        FromLink::Event(field0) => { let _: (lyncpin::csta::Event,) = (field0,); }
        FromLink::Missed => {}
    } }
    fn other_path(it: lyncpin::actor::mail::FromLink) -> FromLink { it }
    fn traits(it: FromLink) -> impl actix::Message<Result = ()> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: HasCalls) { let HasCalls { session, has_calls } = it; let _: (SessionId, bool) = (session, has_calls); }
    fn other_path(it: lyncpin::actor::mail::HasCalls) -> HasCalls { it }
    fn traits(it: HasCalls) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Invoke) { let Invoke { session, ask, service, deadline_ms } = it; let _: (SessionId, ServiceId, lyncpin::csta::Service, u64) = (session, ask, service, deadline_ms); }
    fn other_path(it: lyncpin::actor::mail::Invoke) -> Invoke { it }
    fn traits(it: Invoke) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::actor::messages::Lease) { match it {
        lyncpin::actor::messages::Lease::Found => {}
        lyncpin::actor::messages::Lease::Over => {}
    } }
    fn other_path(it: lyncpin::actor::mail::Lease) -> lyncpin::actor::messages::Lease { it }
    fn traits(it: lyncpin::actor::messages::Lease) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Prepare) { let Prepare { session, device, pending } = it; let _: (SessionId, String, tokio::sync::mpsc::Sender<Infallible>) = (session, device, pending); }
    fn traits(it: Prepare) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Recovered) { let Recovered { session } = it; let _: (SessionId,) = (session,); }
    fn other_path(it: lyncpin::actor::mail::Recovered) -> Recovered { it }
    fn traits(it: Recovered) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SessionNotice) { match it {
        SessionNotice::End(field0) => { let _: (Retire,) = (field0,); }
        SessionNotice::BindAgain { link } => { let _: (Arc<str>,) = (link,); }
        SessionNotice::LeaveLink { link } => { let _: (Arc<str>,) = (link,); }
        SessionNotice::PhoneChosen { key } => { let _: (Option<Arc<str>>,) = (key,); }
        SessionNotice::FlowClosed { flow, is_broken } => { let _: (lyncpin::machine::input::FlowId, bool) = (flow, is_broken); }
    } }
    fn traits(it: SessionNotice) -> impl actix::Message<Result = ()> + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: StopForSwitchover) { let StopForSwitchover { at_once } = it; let _: (bool,) = (at_once,); }
    fn other_path(it: lyncpin::actor::handover::Give) -> StopForSwitchover { it }
    fn traits(it: StopForSwitchover) -> impl actix::Message<Result = StopOutcome> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: StopOutcome) { match it {
        StopOutcome::At { version } => { let _: (u64,) = (version,); }
        StopOutcome::Busy => {}
        StopOutcome::Gone => {}
    } }
    fn other_path(it: lyncpin::actor::handover::Given) -> StopOutcome { it }
    fn traits(it: StopOutcome) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<_A, _M>(it: StopOutcome) -> impl MessageResponse<_A, _M> where _A: Actor, _M: actix::Message<Result = StopOutcome> { it }
};
const _: () = {
    fn fields(it: Unbind) { let Unbind { session } = it; let _: (SessionId,) = (session,); }
    fn other_path(it: lyncpin::actor::mail::Unbind) -> Unbind { it }
    fn traits(it: Unbind) -> impl actix::Message<Result = ()> + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::actor::node as _;
const _: () = { fn alias(it: lyncpin::actor::node::Connect) { let _: Arc<dyn Fn(NextHop) -> BoxFuture<'static, std::io::Result<Stream>> + Send + Sync> = it; } };
const _: () = { fn alias(it: NameOf) { let _: Arc<dyn Fn(&str) -> String + Send + Sync> = it; } };
const _: () = {
    fn fields(it: lyncpin::actor::node::Node) { let lyncpin::actor::node::Node { rules, clock, records, routes, call_routes, trunk, flows, hops, links, counters, tap, connect, flow_options, sessions_max, is_draining, is_red, sessions, peers, pair, serves_alone, far_flows, dialog_services, refusals, refused_phones, calls, call_feed, last_takeover, takeovers, history, name_of, centre } = it; let _: (ArcSwap<lyncpin::machine::rules::Rules>, Clock, lyncpin::store::Records, Routes, Routes, OnceLock<Weak<_>>, Flows, Hops, lyncpin::actor::node::links::Links, lyncpin::telemetry::Counters, Arc<lyncpin::trace::Tap>, lyncpin::actor::node::Connect, FlowOptions, usize, AtomicBool, AtomicBool, OnceLock<DynamicSupervisor<SessionId>>, Option<Arc<dyn lyncpin::store::peers::Peers>>, Option<ClusterNode>, bool, FarFlows, DialogServices, Refusals, _, LiveCalls, Arc<_>, LastTakeover, Takeovers, lyncpin::history::History, NameOf, Arc<CentreBoard>) = (rules, clock, records, routes, call_routes, trunk, flows, hops, links, counters, tap, connect, flow_options, sessions_max, is_draining, is_red, sessions, peers, pair, serves_alone, far_flows, dialog_services, refusals, refused_phones, calls, call_feed, last_takeover, takeovers, history, name_of, centre); }
    fn new(rules: Arc<lyncpin::machine::rules::Rules>, clock: Clock, records: lyncpin::store::Records, links: lyncpin::actor::node::links::Links, connect: lyncpin::actor::node::Connect) -> lyncpin::actor::node::Node { lyncpin::actor::node::Node::new(rules, clock, records, links, connect) }
    fn is_draining(it: &lyncpin::actor::node::Node) -> bool { lyncpin::actor::node::Node::is_draining(it) }
    fn may_act(it: &lyncpin::actor::node::Node) -> bool { lyncpin::actor::node::Node::may_act(it) }
    fn takes_no_more_users(it: &lyncpin::actor::node::Node) -> bool { lyncpin::actor::node::Node::takes_no_more_users(it) }
    fn is_full(it: &lyncpin::actor::node::Node) -> bool { lyncpin::actor::node::Node::is_full(it) }
    fn record_refusal(it: &lyncpin::actor::node::Node, user: &str, reason: &str, invite: &lyncpin::sip::Message) { lyncpin::actor::node::Node::record_refusal(it, user, reason, invite) }
    fn record_sign_in(it: &lyncpin::actor::node::Node, session: &Session) { lyncpin::actor::node::Node::record_sign_in(it, session) }
    fn record_session_end(it: &lyncpin::actor::node::Node, session: &Session, reason: EndReason) { lyncpin::actor::node::Node::record_session_end(it, session, reason) }
    fn record_takeover(it: &lyncpin::actor::node::Node, takeover: Takeover) { lyncpin::actor::node::Node::record_takeover(it, takeover) }
    fn record_link(it: &lyncpin::actor::node::Node, link: &str, is_up: bool, reason: Option<String>) { lyncpin::actor::node::Node::record_link(it, link, is_up, reason) }
    fn record_quorum(it: &lyncpin::actor::node::Node, is_found: bool) { lyncpin::actor::node::Node::record_quorum(it, is_found) }
    fn traits(it: lyncpin::actor::node::Node) -> impl lyncpin::machine::routing::View + Send + Sync + Unpin { it }
};
use lyncpin::actor::node::dialog_services as _;
const _: () = {
    fn fields(it: DialogRequest) { let DialogRequest { flow, request, open } = it; let _: (FlowHandle, Box<lyncpin::sip::Message>, OpenRequest) = (flow, request, open); }
    fn traits(it: DialogRequest) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn register(it: &DialogServices, kind: DialogKind) -> tokio::sync::mpsc::Receiver<DialogRequest> { DialogServices::register(it, kind) }
    fn serve(it: &DialogServices, kind: DialogKind) -> bool { DialogServices::serve(it, kind) }
    fn send(it: &DialogServices, kind: DialogKind, request: DialogRequest) -> Result<(), Box<DialogRequest>> { DialogServices::send(it, kind, request) }
    fn traits(it: DialogServices) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
use lyncpin::actor::node::far_flows as _;
const _: () = {
    fn other_path(it: lyncpin::actor::relay::FarFlows) -> FarFlows { it }
    fn lost(it: &FarFlows, name: &str, flows: &Flows) -> Vec<lyncpin::machine::input::FlowId> { FarFlows::lost(it, name, flows) }
    fn keep_only(it: &FarFlows, is_member: impl Fn(&str) -> bool, flows: &Flows) -> Vec<lyncpin::machine::input::FlowId> { FarFlows::keep_only(it, is_member, flows) }
    fn traits(it: FarFlows) -> impl Default + Send + Sync + Unpin { it }
};
use lyncpin::actor::node::flows as _;
const _: () = {
    fn fields(it: FlowHandle) { let FlowHandle { id, local, peer, secure, outgoing } = it; let _: (lyncpin::machine::input::FlowId, Option<SocketAddr>, SocketAddr, bool, Arc<lyncpin::actor::node::flows::Outgoing>) = (id, local, peer, secure, outgoing); }
    fn other_path(it: lyncpin::actor::flows::FlowHandle) -> FlowHandle { it }
    fn ends(it: &FlowHandle) -> Ends { FlowHandle::ends(it) }
    fn traits(it: FlowHandle) -> impl Clone + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::flows::Flows) -> Flows { it }
    fn starting_at(first: u64) -> Flows { Flows::starting_at(first) }
    fn peer_of(it: &Flows, id: lyncpin::machine::input::FlowId) -> Option<(SocketAddr, bool)> { Flows::peer_of(it, id) }
    fn handle(it: &Flows, id: lyncpin::machine::input::FlowId) -> Option<FlowHandle> { Flows::handle(it, id) }
    fn if_open(it: &Flows, id: lyncpin::machine::input::FlowId) -> lyncpin::machine::input::FlowId { Flows::if_open(it, id) }
    fn open(it: &Flows, local: Option<SocketAddr>, peer: SocketAddr, secure: bool) -> FlowHandle { Flows::open(it, local, peer, secure) }
    fn closed(it: &Flows, id: lyncpin::machine::input::FlowId) -> bool { Flows::closed(it, id) }
    fn leads_to(it: &Flows, id: lyncpin::machine::input::FlowId, hop: NextHop) -> bool { Flows::leads_to(it, id, hop) }
    fn to_hop(it: &Flows, hop: &NextHop) -> Option<lyncpin::machine::input::FlowId> { Flows::to_hop(it, hop) }
    fn send(it: &Flows, id: lyncpin::machine::input::FlowId, message: Bytes) -> bool { Flows::send(it, id, message) }
    fn count(it: &Flows) -> usize { Flows::count(it) }
    fn accepted(it: &Flows) -> usize { Flows::accepted(it) }
    fn close_all(it: &Flows) { Flows::close_all(it) }
    fn traits(it: Flows) -> impl Default + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn constant() { let _: u64 = const { lyncpin::actor::node::flows::HEAD_TIMEOUT_MS }; }
    fn constant_2() { let _: u64 = const { lyncpin::actor::flow::HEAD_TIMEOUT_MS }; }
};
const _: () = {
    fn other_path(it: lyncpin::actor::flows::Outgoing) -> lyncpin::actor::node::flows::Outgoing { it }
    fn push(it: &lyncpin::actor::node::flows::Outgoing, message: Bytes) -> bool { lyncpin::actor::node::flows::Outgoing::push(it, message) }
    fn close(it: &lyncpin::actor::node::flows::Outgoing) { lyncpin::actor::node::flows::Outgoing::close(it) }
    fn is_cut(it: &lyncpin::actor::node::flows::Outgoing) -> bool { lyncpin::actor::node::flows::Outgoing::is_cut(it) }
    fn poll_next(it: &lyncpin::actor::node::flows::Outgoing, cx: &mut Context<'_>) -> Poll<Option<Bytes>> { lyncpin::actor::node::flows::Outgoing::poll_next(it, cx) }
    fn traits(it: lyncpin::actor::node::flows::Outgoing) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: usize = const { lyncpin::actor::node::flows::WAITING_BYTES_MAX }; }
    fn constant_2() { let _: usize = const { lyncpin::actor::flows::WAITING_BYTES_MAX }; }
};
use lyncpin::actor::node::hops as _;
const _: () = {
    fn variants(it: DeliveryStatus) { match it {
        DeliveryStatus::Sent { cseq, message, flow } => { let _: (Option<u32>, Bytes, lyncpin::machine::input::FlowId) = (cseq, message, flow); }
        DeliveryStatus::Undelivered { cseq, message } => { let _: (Option<u32>, Bytes) = (cseq, message); }
        DeliveryStatus::Reachable => {}
    } }
    fn other_path(it: lyncpin::actor::hops::Told) -> DeliveryStatus { it }
    fn traits(it: DeliveryStatus) -> impl actix::Message<Result = ()> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::hops::Hops) -> Hops { it }
    fn wait(it: &Hops, hop: &NextHop, wanted: Wanted) -> Result<bool, Wanted> { Hops::wait(it, hop, wanted) }
    fn opened(it: &Hops, hop: &NextHop, is_open: bool) -> Vec<Wanted> { Hops::opened(it, hop, is_open) }
    fn unserved(it: &Hops, hop: &NextHop, session: SessionId, inbox: Recipient<DeliveryStatus>) { Hops::unserved(it, hop, session, inbox) }
    fn served(it: &Hops, hop: &NextHop) -> Vec<Recipient<DeliveryStatus>> { Hops::served(it, hop) }
    fn traits(it: Hops) -> impl Default + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Wanted) { let Wanted { session, cseq, message, inbox, has_next } = it; let _: (SessionId, Option<u32>, Bytes, Recipient<DeliveryStatus>, bool) = (session, cseq, message, inbox, has_next); }
    fn other_path(it: lyncpin::actor::hops::Wanted) -> Wanted { it }
    fn traits(it: Wanted) -> impl Send + Sync + Unpin { it }
};
use lyncpin::actor::node::last_takeover as _;
const _: () = {
    fn other_path(it: lyncpin::actor::takeovers::LastTakeover) -> LastTakeover { it }
    fn was(it: &LastTakeover, takeover: Takeover) { LastTakeover::was(it, takeover) }
    fn last(it: &LastTakeover) -> Option<Takeover> { LastTakeover::last(it) }
    fn traits(it: LastTakeover) -> impl Default + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Takeover) { let Takeover { at, is_planned, from, to, moved, stayed, gap } = it; let _: (Moment, bool, Option<String>, String, usize, usize, Duration) = (at, is_planned, from, to, moved, stayed, gap); }
    fn other_path(it: lyncpin::actor::takeovers::Takeover) -> Takeover { it }
    fn traits(it: Takeover) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::actor::node::link_status as _;
const _: () = {
    fn fields(it: AskStatus) { let AskStatus = it; }
    fn other_path(it: lyncpin::actor::link::AskStatus) -> AskStatus { it }
    fn traits(it: AskStatus) -> impl actix::Message<Result = LinkStatus> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DrainLink) { let DrainLink = it; }
    fn other_path(it: lyncpin::actor::link::DrainLink) -> DrainLink { it }
    fn traits(it: DrainLink) -> impl actix::Message<Result = ()> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LinkStatus) { let LinkStatus { name, address, state, is_silent, generation, last_error, remedy, advice, next_try_in_ms, sessions, monitors, recovering, waiting, outstanding, heartbeat_rtt_ms, stray_events, missed_events, unreadable } = it; let _: (String, String, &'static str, bool, u64, Option<String>, Option<&'static str>, Option<&'static str>, Option<u64>, usize, usize, usize, usize, usize, Option<u64>, u64, u64, Option<String>) = (name, address, state, is_silent, generation, last_error, remedy, advice, next_try_in_ms, sessions, monitors, recovering, waiting, outstanding, heartbeat_rtt_ms, stray_events, missed_events, unreadable); }
    fn other_path(it: lyncpin::actor::link::LinkStatus) -> LinkStatus { it }
    fn traits(it: LinkStatus) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<_A, _M>(it: LinkStatus) -> impl MessageResponse<_A, _M> where _A: Actor, _M: actix::Message<Result = LinkStatus> { it }
};
const _: () = {
    fn fields(it: StartLink) { let StartLink = it; }
    fn other_path(it: lyncpin::actor::link::StartLink) -> StartLink { it }
    fn traits(it: StartLink) -> impl actix::Message<Result = ()> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::actor::node::links as _;
const _: () = {
    fn fields(it: LinkEntry) { let LinkEntry { name, system, .. } = it; let _: (String, Option<String>) = (name, system); }
    fn other_path(it: lyncpin::actor::links::LinkSeat) -> LinkEntry { it }
    fn mail(it: &LinkEntry) -> Option<Arc<LinkMail>> { LinkEntry::mail(it) }
    fn register(it: &LinkEntry, link_handle: Arc<LinkMail>) { LinkEntry::register(it, link_handle) }
    fn is_up(it: &LinkEntry) -> bool { LinkEntry::is_up(it) }
    fn set_up(it: &LinkEntry, is_up: bool) { LinkEntry::set_up(it, is_up) }
    fn give_up(it: &LinkEntry) { LinkEntry::give_up(it) }
    fn times_up(it: &LinkEntry) -> Arc<AtomicU64> { LinkEntry::times_up(it) }
    fn reconnects(it: &LinkEntry) -> u64 { LinkEntry::reconnects(it) }
    fn features(it: &LinkEntry) -> Option<Arc<Features>> { LinkEntry::features(it) }
    fn set_features(it: &LinkEntry, features: Option<Arc<Features>>) { LinkEntry::set_features(it, features) }
    fn traits(it: LinkEntry) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: LinkMail) { let LinkMail { bind, prepare, unbind, invoke, recovered, has_calls, status, lease, centre } = it; let _: (Recipient<Bind>, Recipient<Prepare>, Recipient<Unbind>, Recipient<Invoke>, Recipient<Recovered>, Recipient<HasCalls>, Recipient<AskStatus>, Recipient<lyncpin::actor::messages::Lease>, Recipient<lyncpin::actor::messages::AskCentre>) = (bind, prepare, unbind, invoke, recovered, has_calls, status, lease, centre); }
    fn other_path(it: lyncpin::actor::links::LinkMail) -> LinkMail { it }
    fn traits(it: LinkMail) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::links::Links) -> lyncpin::actor::node::links::Links { it }
    fn new(links: impl IntoIterator<Item = (String, Option<String>)>) -> Result<lyncpin::actor::node::links::Links, LinkCountRefused> { lyncpin::actor::node::links::Links::new(links) }
    fn iter<'this>(it: &'this lyncpin::actor::node::links::Links) -> impl Iterator<Item = &'this Arc<LinkEntry>> { lyncpin::actor::node::links::Links::iter(it) }
    fn are_awaited(it: &lyncpin::actor::node::links::Links, now: Moment) -> bool { lyncpin::actor::node::links::Links::are_awaited(it, now) }
    fn by_name<'this>(it: &'this lyncpin::actor::node::links::Links, name: &str) -> Option<&'this Arc<LinkEntry>> { lyncpin::actor::node::links::Links::by_name(it, name) }
    fn pick<'this>(it: &'this lyncpin::actor::node::links::Links, system: Option<&str>) -> Option<&'this Arc<LinkEntry>> { lyncpin::actor::node::links::Links::pick(it, system) }
    fn instead_of<'this>(it: &'this lyncpin::actor::node::links::Links, name: &str, system: Option<&str>) -> Option<&'this Arc<LinkEntry>> { lyncpin::actor::node::links::Links::instead_of(it, name, system) }
    fn traits(it: lyncpin::actor::node::links::Links) -> impl Send + Sync + Unpin { it }
};
use lyncpin::actor::node::live_calls as _;
const _: () = {
    fn other_path(it: lyncpin::actor::live_calls::CallsOfOne) -> CallsOfOne { it }
    fn traits(it: CallsOfOne) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::live_calls::LiveCalls) -> LiveCalls { it }
    fn count(it: &LiveCalls) -> usize { LiveCalls::count(it) }
    fn replace<'a>(it: &LiveCalls, had: &mut CallsOfOne, now: impl Iterator<Item = &'a str> + Clone) -> usize { LiveCalls::replace(it, had, now) }
    fn traits(it: LiveCalls) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
use lyncpin::actor::node::refusals as _;
const _: () = {
    fn other_path(it: lyncpin::actor::refusals::Refusals) -> Refusals { it }
    fn add(it: &Refusals, at: Moment, user: &str, reason: &'static str, invite: &lyncpin::sip::Message) { Refusals::add(it, at, user, reason, invite) }
    fn latest(it: &Refusals) -> Vec<RefusedSignIn> { Refusals::latest(it) }
    fn traits(it: Refusals) -> impl Default + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: RefusedSignIn) { let RefusedSignIn { at, user, line, reason, agent } = it; let _: (Moment, String, String, &'static str, String) = (at, user, line, reason, agent); }
    fn other_path(it: lyncpin::actor::refusals::RefusedSignIn) -> RefusedSignIn { it }
    fn traits(it: RefusedSignIn) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn line_of(invite: &lyncpin::sip::Message) -> String { lyncpin::actor::node::refusals::line_of(invite) } };
use lyncpin::actor::node::routes as _;
const _: () = {
    fn fields(it: Entered) { let Entered { last_flows, superseded } = it; let _: (LastFlows, Option<SessionHandle>) = (last_flows, superseded); }
    fn other_path(it: lyncpin::actor::book::Entered) -> Entered { it }
    fn traits(it: Entered) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::book::Book) -> Routes { it }
    fn next_sequence(it: &Routes) -> Sequence { Routes::next_sequence(it) }
    fn enter(it: &Routes, session: &Session, recipients: SessionMail, is_new: bool) -> Entered { Routes::enter(it, session, recipients, is_new) }
    fn leave(it: &Routes, session: &Session) { Routes::leave(it, session) }
    fn rest(it: &Routes, session: &Session, flow: lyncpin::machine::input::FlowId) { Routes::rest(it, session, flow) }
    fn forget_flow(it: &Routes, session: &SessionId) { Routes::forget_flow(it, session) }
    fn remove(it: &Routes, session: &SessionId) { Routes::remove(it, session) }
    fn sign_ins<T>(it: &Routes, with: impl FnOnce(&mut SignIns) -> T) -> T { Routes::sign_ins::<T>(it, with) }
    fn session(it: &Routes, session: &SessionId) -> Option<SessionHandle> { Routes::session(it, session) }
    fn session_of(it: &Routes, message: &lyncpin::sip::Message) -> Option<SessionId> { Routes::session_of(it, message) }
    fn switches_over(it: &Routes, session: &SessionId, is_under_way: bool) { Routes::switches_over(it, session, is_under_way) }
    fn is_served(it: &Routes, session: &SessionId) -> bool { Routes::is_served(it, session) }
    fn bind_again(it: &Routes, link: &str) { Routes::bind_again(it, link) }
    fn leave_link(it: &Routes, link: &str) { Routes::leave_link(it, link) }
    fn phone_chosen(it: &Routes, key: Option<&str>) { Routes::phone_chosen(it, key) }
    fn phone_changed(it: &Routes, session: &Session, previous: &Appearance) { Routes::phone_changed(it, session, previous) }
    fn sent_over(it: &Routes, flow: lyncpin::machine::input::FlowId) -> Vec<SessionHandle> { Routes::sent_over(it, flow) }
    fn ids(it: &Routes) -> Vec<SessionId> { Routes::ids(it) }
    fn older_at_endpoint(it: &Routes, endpoint: &str, by: &SessionId, started_at: Moment) -> Option<SessionHandle> { Routes::older_at_endpoint(it, endpoint, by, started_at) }
    fn sessions_count(it: &Routes) -> usize { Routes::sessions_count(it) }
    fn has_queued(it: &Routes) -> bool { Routes::has_queued(it) }
    fn may_answer(it: &Routes, now: Moment, flow: lyncpin::machine::input::FlowId, response: &lyncpin::sip::Message) -> bool { Routes::may_answer(it, now, flow, response) }
    async fn until(it: &Routes, within: Duration, is_so: impl Fn() -> bool) -> bool { Routes::until(it, within, is_so).await }
    fn traits(it: Routes) -> impl Default + Send + Sync + Unpin { it }
};
const _: () = {
    fn endpoint_key(session: &Session) -> Option<String> { lyncpin::actor::node::routes::endpoint_key(session) }
    fn endpoint_key_2(session: &Session) -> Option<String> { lyncpin::actor::book::endpoint_key(session) }
};
use lyncpin::actor::node::session_handle as _;
const _: () = {
    fn fields(it: &lyncpin::actor::node::session_handle::Inbound) { let lyncpin::actor::node::session_handle::Inbound { node, sequence, flow, message, permit, route_again } = it; let _: (&Arc<lyncpin::actor::node::Node>, &Sequence, &lyncpin::machine::input::FlowId, &Option<Box<lyncpin::sip::Message>>, &MailboxPermit, &RouteAgain) = (node, sequence, flow, message, permit, route_again); }
    fn other_path(it: lyncpin::actor::mail::Inbound) -> lyncpin::actor::node::session_handle::Inbound { it }
    fn traits(it: lyncpin::actor::node::session_handle::Inbound) -> impl actix::Message<Result = ()> + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::book::HeardOn) -> LastFlows { it }
    fn set(it: &LastFlows, flow: lyncpin::machine::input::FlowId) { LastFlows::set(it, flow) }
    fn received(it: &LastFlows) -> lyncpin::machine::input::FlowId { LastFlows::received(it) }
    fn set_sent(it: &LastFlows, flow: lyncpin::machine::input::FlowId) { LastFlows::set_sent(it, flow) }
    fn sent(it: &LastFlows) -> lyncpin::machine::input::FlowId { LastFlows::sent(it) }
    fn set_requested(it: &LastFlows, flow: lyncpin::machine::input::FlowId) { LastFlows::set_requested(it, flow) }
    fn requested(it: &LastFlows) -> lyncpin::machine::input::FlowId { LastFlows::requested(it) }
    fn have_sent_over(it: &LastFlows, flow: lyncpin::machine::input::FlowId) -> bool { LastFlows::have_sent_over(it, flow) }
    fn traits(it: LastFlows) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::book::Place) -> MailboxPermit { it }
    fn traits(it: MailboxPermit) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: NotTaken) { match it {
        NotTaken::Full(field0) => { let _: (Box<lyncpin::sip::Message>,) = (field0,); }
        NotTaken::Gone(field0) => { let _: (Box<lyncpin::sip::Message>,) = (field0,); }
    } }
    fn other_path(it: lyncpin::actor::book::NotTaken) -> NotTaken { it }
    fn traits(it: NotTaken) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: RouteAgain) { let _: fn(&Arc<lyncpin::actor::node::Node>, Sequence, lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = it; } };
const _: () = {
    fn fields(it: SessionHandle) { let SessionHandle { last_flows, .. } = it; let _: (LastFlows,) = (last_flows,); }
    fn other_path(it: lyncpin::actor::book::Seat) -> SessionHandle { it }
    fn new(recipients: Arc<SessionMail>, last_flows: LastFlows) -> SessionHandle { SessionHandle::new(recipients, last_flows) }
    fn deliver(it: &SessionHandle, node: &Arc<lyncpin::actor::node::Node>, sequence: Sequence, flow: lyncpin::machine::input::FlowId, message: Box<lyncpin::sip::Message>, route_again: RouteAgain) -> Result<(), NotTaken> { SessionHandle::deliver(it, node, sequence, flow, message, route_again) }
    fn notify(it: &SessionHandle, notice: SessionNotice) { SessionHandle::notify(it, notice) }
    async fn stop_for_switchover(it: &SessionHandle, at_once: bool) -> StopOutcome { spawnable(SessionHandle::stop_for_switchover(it, at_once)).await }
    fn traits(it: SessionHandle) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: SessionMail) { let SessionMail { inbound, notices, stop_for_switchover } = it; let _: (Recipient<lyncpin::actor::node::session_handle::Inbound>, Recipient<SessionNotice>, Recipient<StopForSwitchover>) = (inbound, notices, stop_for_switchover); }
    fn traits(it: SessionMail) -> impl Send + Sync + Unpin { it }
};
use lyncpin::actor::node::takeovers as _;
const _: () = {
    fn fields(it: Lost) { let Lost { name, last_contact, moved } = it; let _: (Option<String>, Instant, usize) = (name, last_contact, moved); }
    fn traits(it: Lost) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn request(it: &Takeovers) { Takeovers::request(it) }
    async fn requested(it: &Takeovers) { spawnable(Takeovers::requested(it)).await }
    fn add_lost(it: &Takeovers, lost: Lost) { Takeovers::add_lost(it, lost) }
    fn take_lost(it: &Takeovers) -> Vec<Lost> { Takeovers::take_lost(it) }
    fn traits(it: Takeovers) -> impl Default + Send + Sync + Unpin { it }
};
use lyncpin::actor::peers as _;
const _: () = {
    fn fields(it: PeerReceiver) { let PeerReceiver(field0) = it; let _: (Weak<lyncpin::actor::node::Node>,) = (field0,); }
    fn other_path(it: lyncpin::actor::relay::Hearing) -> PeerReceiver { it }
    fn traits(it: PeerReceiver) -> impl PeerHandler + Send + Sync + Unpin { it }
};
use lyncpin::actor::personal_phone as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::actor::personal_phone::PREFIX }; } };
const _: () = { fn choice(records: &lyncpin::store::Records, sip: &str) -> Option<lyncpin::machine::personal_phone::Choice> { lyncpin::actor::personal_phone::choice(records, sip) } };
const _: () = { async fn follow_choices(node: &Arc<lyncpin::actor::node::Node>, on_change: impl Fn(Option<&str>)) { lyncpin::actor::personal_phone::follow_choices(node, on_change).await } };
const _: () = { fn key(sip: &str) -> String { lyncpin::actor::personal_phone::key(sip) } };
use lyncpin::actor::poison as _;
use lyncpin::actor::record as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::actor::record::PREFIX }; } };
const _: () = { fn claims(session: &Session) -> Claims { lyncpin::actor::record::claims(session) } };
const _: () = {
    fn forget(node: &Arc<lyncpin::actor::node::Node>, session: &Session, version: u64) { lyncpin::actor::record::forget(node, session, version) }
    fn forget_2(node: &Arc<lyncpin::actor::node::Node>, session: &Session, version: u64) { lyncpin::actor::door::forget(node, session, version) }
};
const _: () = { fn key(id: &SessionId) -> String { lyncpin::actor::record::key(id) } };
use lyncpin::actor::record::resolve as _;
const _: () = {
    fn variants(it: Expected) { match it {
        Expected::Removed => {}
        Expected::Written(field0) => { let _: (Vec<u8>,) = (field0,); }
        Expected::Unchanged(field0) => { let _: (u64,) = (field0,); }
    } }
    fn met_by(it: &Expected, found: Option<&lyncpin::store::Loaded<Session>>, this_node: Incarnation) -> Option<u64> { Expected::met_by(it, found, this_node) }
    fn written<T>(body: &T) -> Expected where T: Serialize { Expected::written::<T>(body) }
    fn traits(it: Expected) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn is_committed(node: Arc<lyncpin::actor::node::Node>, id: SessionId, expected: Expected) -> Option<u64> { spawnable(lyncpin::actor::record::resolve::is_committed(node, id, expected)).await }
    async fn is_committed_2(node: Arc<lyncpin::actor::node::Node>, id: SessionId, expected: Expected) -> Option<u64> { spawnable(lyncpin::actor::doubt::is_committed(node, id, expected)).await }
};
const _: () = { fn write(records: &lyncpin::store::Records, session: &Session, version: u64, effects: &[lyncpin::machine::effect::Effect]) -> Commit { lyncpin::actor::record::write(records, session, version, effects) } };
use lyncpin::actor::refusals as _;
use lyncpin::actor::relay as _;
use lyncpin::actor::router as _;
const _: () = { fn answer_481(node: &lyncpin::actor::node::Node, flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message) { lyncpin::actor::router::answer_481(node, flow, request) } };
const _: () = { fn answer_500(node: &lyncpin::actor::node::Node, flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message) { lyncpin::actor::router::answer_500(node, flow, request) } };
const _: () = { fn flow_closed(node: &lyncpin::actor::node::Node, flow: lyncpin::machine::input::FlowId, is_broken: bool) { lyncpin::actor::router::flow_closed(node, flow, is_broken) } };
const _: () = { fn moved(node: &Arc<lyncpin::actor::node::Node>, session: &SessionId) { lyncpin::actor::router::moved(node, session) } };
const _: () = { fn moved_all(node: &Arc<lyncpin::actor::node::Node>) { lyncpin::actor::router::moved_all(node) } };
const _: () = { fn receive(node: &Arc<lyncpin::actor::node::Node>, flow: lyncpin::machine::input::FlowId, message: Box<lyncpin::sip::Message>) { lyncpin::actor::router::receive(node, flow, message) } };
const _: () = { fn refuse(node: &lyncpin::actor::node::Node, flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message, reason: NotRouted) { lyncpin::actor::router::refuse(node, flow, request, reason) } };
use lyncpin::actor::router::relay as _;
const _: () = {
    fn fields(it: Offer) { let Offer { session, version } = it; let _: (SessionId, u64) = (session, version); }
    fn traits<'de>(it: Offer) -> impl Serialize + Deserialize<'de> + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::actor::router::relay::PeerMessage) { match it {
        lyncpin::actor::router::relay::PeerMessage::Message { flow, peer, secure } => { let _: (u64, SocketAddr, bool) = (flow, peer, secure); }
        lyncpin::actor::router::relay::PeerMessage::Outgoing { flow } => { let _: (u64,) = (flow,); }
        lyncpin::actor::router::relay::PeerMessage::ToHop { host, port, secure } => { let _: (String, u16, bool) = (host, port, secure); }
        lyncpin::actor::router::relay::PeerMessage::SignIn { flow, peer, secure } => { let _: (u64, SocketAddr, bool) = (flow, peer, secure); }
        lyncpin::actor::router::relay::PeerMessage::Take { session, version } => { let _: (SessionId, u64) = (session, version); }
        lyncpin::actor::router::relay::PeerMessage::TakeAll { offers } => { let _: (Vec<Offer>,) = (offers,); }
        lyncpin::actor::router::relay::PeerMessage::Prepare { sessions } => { let _: (Vec<SessionId>,) = (sessions,); }
        lyncpin::actor::router::relay::PeerMessage::Supersede { endpoint, by, began } => { let _: (String, SessionId, Moment) = (endpoint, by, began); }
        lyncpin::actor::router::relay::PeerMessage::Closed { flow, is_broken } => { let _: (u64, bool) = (flow, is_broken); }
    } }
    fn with(it: &lyncpin::actor::router::relay::PeerMessage, text: &[u8]) -> Option<Vec<u8>> { lyncpin::actor::router::relay::PeerMessage::with(it, text) }
    fn read(bytes: &[u8]) -> Result<(lyncpin::actor::router::relay::PeerMessage, Bytes), String> { lyncpin::actor::router::relay::PeerMessage::read(bytes) }
    fn traits<'de>(it: lyncpin::actor::router::relay::PeerMessage) -> impl Serialize + Deserialize<'de> + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PeerReply) { match it {
        PeerReply::Taken => {}
        PeerReply::NotMine => {}
        PeerReply::NotNow => {}
    } }
    fn other_path(it: lyncpin::actor::relay::Answer) -> PeerReply { it }
    fn traits<'de>(it: PeerReply) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn alias(it: Taking) { let _: PeerReply = it; }
    fn other_path(it: lyncpin::actor::relay::Taking) -> Taking { it }
};
const _: () = { async fn ask_successor(node: &Arc<lyncpin::actor::node::Node>, successor: &str, peer_message: lyncpin::actor::router::relay::PeerMessage) -> Result<Taking, String> { spawnable(lyncpin::actor::router::relay::ask_successor(node, successor, peer_message)).await } };
const _: () = {
    async fn bring_sign_in(node: &Arc<lyncpin::actor::node::Node>, to: &str, flow: lyncpin::machine::input::FlowId, invite: &lyncpin::sip::Message) -> bool { spawnable(lyncpin::actor::router::relay::bring_sign_in(node, to, flow, invite)).await }
    async fn bring_sign_in_2(node: &Arc<lyncpin::actor::node::Node>, to: &str, flow: lyncpin::machine::input::FlowId, invite: &lyncpin::sip::Message) -> bool { spawnable(lyncpin::actor::relay::bring_sign_in(node, to, flow, invite)).await }
};
const _: () = { fn flow_closed(node: &Arc<lyncpin::actor::node::Node>, flow: lyncpin::machine::input::FlowId, is_broken: bool) { lyncpin::actor::router::relay::flow_closed(node, flow, is_broken) } };
const _: () = {
    async fn relay_to(node: &Arc<lyncpin::actor::node::Node>, owner: &str, flow: lyncpin::machine::input::FlowId, text: &[u8]) -> bool { spawnable(lyncpin::actor::router::relay::relay_to(node, owner, flow, text)).await }
    async fn relay_to_2(node: &Arc<lyncpin::actor::node::Node>, owner: &str, flow: lyncpin::machine::input::FlowId, text: &[u8]) -> bool { spawnable(lyncpin::actor::relay::pass_to(node, owner, flow, text)).await }
};
const _: () = {
    async fn send_to_hop(node: &Arc<lyncpin::actor::node::Node>, hop: &NextHop, message: &[u8]) -> bool { spawnable(lyncpin::actor::router::relay::send_to_hop(node, hop, message)).await }
    async fn send_to_hop_2(node: &Arc<lyncpin::actor::node::Node>, hop: &NextHop, message: &[u8]) -> bool { spawnable(lyncpin::actor::relay::send_to_hop(node, hop, message)).await }
};
const _: () = {
    fn supersede_elsewhere(node: &Arc<lyncpin::actor::node::Node>, endpoint: String, by: SessionId, started_at: Moment) { lyncpin::actor::router::relay::supersede_elsewhere(node, endpoint, by, started_at) }
    fn supersede_elsewhere_2(node: &Arc<lyncpin::actor::node::Node>, endpoint: String, by: SessionId, started_at: Moment) { lyncpin::actor::relay::supersede_elsewhere(node, endpoint, by, started_at) }
};
const _: () = { fn respond(node: &lyncpin::actor::node::Node, flow: lyncpin::machine::input::FlowId, response: &lyncpin::sip::Message) { lyncpin::actor::router::respond(node, flow, response) } };
const _: () = { fn returned(node: &Arc<lyncpin::actor::node::Node>, sequence: Sequence, flow: lyncpin::machine::input::FlowId, message: Box<lyncpin::sip::Message>) { lyncpin::actor::router::returned(node, sequence, flow, message) } };
const _: () = { fn send_to(node: &Arc<lyncpin::actor::node::Node>, session: &SessionId, flow: lyncpin::machine::input::FlowId, message: Box<lyncpin::sip::Message>) { lyncpin::actor::router::send_to(node, session, flow, message) } };
use lyncpin::actor::router::sign_in as _;
const _: () = { fn start(node: &Arc<lyncpin::actor::node::Node>, id: &SessionId) { lyncpin::actor::router::start(node, id) } };
const _: () = { fn step(node: &Arc<lyncpin::actor::node::Node>, session: &SessionId, input: lyncpin::machine::routing::Input) { lyncpin::actor::router::step(node, session, input) } };
use lyncpin::actor::session as _;
const _: () = {
    fn constant() { let _: usize = const { lyncpin::actor::session::MAILBOX_MAX }; }
    fn constant_2() { let _: usize = const { lyncpin::actor::node::session_handle::MAILBOX_MAX }; }
};
const _: () = {
    fn new(node: Arc<lyncpin::actor::node::Node>, session: Session, version: u64, last_flows: LastFlows, first: Vec<lyncpin::machine::effect::Effect>, supervised: Supervised) -> SessionActor { SessionActor::new(node, session, version, last_flows, first, supervised) }
    fn mail(addr: &Addr<SessionActor>) -> SessionMail { SessionActor::mail(addr) }
    fn traits(it: SessionActor) -> impl Actor<Context = actix::Context<SessionActor>> + Handler<FromLink, Result = ()> + Handler<SessionNotice, Result = ()> + Handler<StopForSwitchover, Result = Pin<Box<dyn Future<Output = StopOutcome>>>> + Handler<DeliveryStatus, Result = ()> + Handler<lyncpin::actor::node::session_handle::Inbound, Result = ()> + Handler<lyncpin::supervision::child::Order, Result = ()> + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Supervised) { let Supervised { child, parked } = it; let _: (ChildHandle, Arc<[u64]>) = (child, parked); }
    fn other_path(it: lyncpin::actor::session::Alive) -> Supervised { it }
    fn traits(it: Supervised) -> impl Send + Sync + Unpin { it }
};
use lyncpin::actor::session::supervisor as _;
const _: () = { fn install(node: &Arc<lyncpin::actor::node::Node>, executors: Vec<Executor>) -> DynamicSupervisor<SessionId> { lyncpin::actor::session::supervisor::install(node, executors) } };
use lyncpin::actor::spec as _;
use lyncpin::actor::supervisor as _;
use lyncpin::actor::takeovers as _;
use lyncpin::actor::tasks as _;
const _: () = { async fn has_panicked(what: &'static str, task: impl Future<Output = ()>) -> bool { lyncpin::actor::tasks::has_panicked(what, task).await } };
const _: () = { fn spawn(what: &'static str, task: impl Future<Output = ()> + Send + 'static) { lyncpin::actor::tasks::spawn(what, task) } };
use lyncpin::actor::tree as _;
use lyncpin::admin as _;
const _: () = {
    fn fields(it: Account) { let Account { name, role, password, user } = it; let _: (String, lyncpin::admin::Role, String, Option<String>) = (name, role, password, user); }
    fn traits<'de>(it: Account) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn accounts<'this>(it: &'this AccountBook) -> &'this [Account] { AccountBook::accounts(it) }
    fn account<'this>(it: &'this AccountBook, name: &str) -> Option<&'this Account> { AccountBook::account(it, name) }
    fn sign_ins_of(it: &AccountBook, name: &str, now_ms: u64) -> usize { AccountBook::sign_ins_of(it, name, now_ms) }
    fn add(it: &mut AccountBook, account: Account) -> Result<(), lyncpin::admin::NotDone> { AccountBook::add(it, account) }
    fn change(it: &mut AccountBook, name: &str, role: Option<lyncpin::admin::Role>, password: Option<String>, keeps_administrator: bool) -> Result<(), lyncpin::admin::NotDone> { AccountBook::change(it, name, role, password, keeps_administrator) }
    fn change_user(it: &mut AccountBook, name: &str, user: Option<String>) -> Result<(), lyncpin::admin::NotDone> { AccountBook::change_user(it, name, user) }
    fn change_own_password(it: &mut AccountBook, sign_in: &str, checked: &Account, password: String) -> Result<(), lyncpin::admin::NotDone> { AccountBook::change_own_password(it, sign_in, checked, password) }
    fn remove(it: &mut AccountBook, name: &str, keeps_administrator: bool) -> Result<(), lyncpin::admin::NotDone> { AccountBook::remove(it, name, keeps_administrator) }
    fn sign_in<'this>(it: &'this AccountBook, id: &str, now_ms: u64) -> Option<(&'this lyncpin::admin::SignIn, lyncpin::admin::Role)> { AccountBook::sign_in(it, id, now_ms) }
    fn domain_accounts<'this>(it: &'this AccountBook, now_ms: u64) -> BTreeSet<&'this str> { AccountBook::domain_accounts(it, now_ms) }
    fn update_domain_roles(it: &mut AccountBook, accounts: &[String], roles: &BTreeMap<String, lyncpin::admin::Role>) { AccountBook::update_domain_roles(it, accounts, roles) }
    fn begin_sign_in(it: &mut AccountBook, sign_in: lyncpin::admin::SignIn, checked: &Account) -> Result<(), lyncpin::admin::NotDone> { AccountBook::begin_sign_in(it, sign_in, checked) }
    fn begin_domain_sign_in(it: &mut AccountBook, sign_in: lyncpin::admin::SignIn) { AccountBook::begin_domain_sign_in(it, sign_in) }
    fn end_sign_in(it: &mut AccountBook, id: &str) -> Result<(), lyncpin::admin::NotDone> { AccountBook::end_sign_in(it, id) }
    fn use_sign_in(it: &mut AccountBook, id: &str, now_ms: u64) -> Result<(), lyncpin::admin::NotDone> { AccountBook::use_sign_in(it, id, now_ms) }
    fn traits<'de>(it: AccountBook) -> impl RecordBody + Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: AccountChange) { let AccountChange { role, password, user } = it; let _: (Option<lyncpin::admin::Role>, Option<String>, Option<String>) = (role, password, user); }
    fn traits<'de>(it: AccountChange) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: AccountStore { it }
    fn as_object<This>(it: &This) -> &dyn AccountStore where This: AccountStore { it }
    fn load<This>(it: &This) -> Result<Arc<AccountBook>, lyncpin::admin::NotDone> where This: AccountStore { <This as AccountStore>::load(it) }
    fn change<'this, This>(it: &'this This, change: AccountsChange) -> BoxFuture<'this, Result<(), lyncpin::admin::NotDone>> where This: AccountStore { <This as AccountStore>::change(it, change) }
    struct Least<Own>(Own);
    impl<Own> AccountStore for Least<Own> where Self: Send + Sync {
        fn load(self: &Self) -> Result<Arc<AccountBook>, lyncpin::admin::NotDone> { any() }
        fn change(self: &Self, _: AccountsChange) -> BoxFuture<'_, Result<(), lyncpin::admin::NotDone>> { any() }
    }
};
const _: () = {
    fn fields(it: AccountView) { let AccountView { name, role, sign_ins, user } = it; let _: (String, lyncpin::admin::Role, usize, Option<String>) = (name, role, sign_ins, user); }
    fn traits<'de>(it: AccountView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = { fn alias(it: AccountsChange) { let _: Box<dyn Fn(&mut AccountBook) -> Result<(), lyncpin::admin::NotDone> + Send + Sync> = it; } };
const _: () = {
    fn variants(it: AdminCommand) { match it {
        AdminCommand::Drain => {}
        AdminCommand::Undrain => {}
        AdminCommand::Switchover => {}
        AdminCommand::Reload => {}
        AdminCommand::AddVoter { id, address, is_witness } => { let _: (u64, String, bool) = (id, address, is_witness); }
        AdminCommand::RemoveVoter { id } => { let _: (u64,) = (id,); }
        AdminCommand::RaiseFeatureLevel => {}
        AdminCommand::Restore { bytes } => { let _: (Vec<u8>,) = (bytes,); }
        AdminCommand::SaveUser { user, expected } => { let _: (Box<ListedUser>, u64) = (user, expected); }
        AdminCommand::RemoveUser { id, expected } => { let _: (String, u64) = (id, expected); }
        AdminCommand::ImportUsers { users, replaces } => { let _: (Vec<ListedUser>, bool) = (users, replaces); }
    } }
    fn other_path(it: lyncpin::admin::Act) -> AdminCommand { it }
    fn name(it: &AdminCommand) -> &'static str { AdminCommand::name(it) }
    fn traits(it: AdminCommand) -> impl Clone + Eq + PartialEq + From<NodeCommand> + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn start(config: &Admin, backend: Arc<dyn Backend>) -> Result<AdminServer, lyncpin::admin::StartError> { spawnable(AdminServer::start(config, backend)).await }
    async fn start_with(config: &Admin, backend: Arc<dyn Backend>, copies: Option<LastGood>) -> Result<AdminServer, lyncpin::admin::StartError> { spawnable(AdminServer::start_with(config, backend, copies)).await }
    async fn serve_phone_page(it: &mut AdminServer, config: &PhonePage, copies: Option<LastGood>) -> Result<(), lyncpin::admin::StartError> { spawnable(AdminServer::serve_phone_page(it, config, copies)).await }
    fn switch_to(it: &AdminServer, backend: Arc<dyn Backend>) { AdminServer::switch_to(it, backend) }
    fn addresses<'this>(it: &'this AdminServer) -> &'this [SocketAddr] { AdminServer::addresses(it) }
    fn phone_addresses<'this>(it: &'this AdminServer) -> &'this [SocketAddr] { AdminServer::phone_addresses(it) }
    fn traits(it: AdminServer) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: AppearanceView) { let AppearanceView { choice, is_chosen, is_registered } = it; let _: (lyncpin::machine::personal_phone::Choice, bool, Option<bool>) = (choice, is_chosen, is_registered); }
    fn traits<'de>(it: AppearanceView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: Author) { let Author { name, proof } = it; let _: (String, String) = (name, proof); }
    fn traits<'de>(it: Author) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Availability) { match it {
        Availability::Available => {}
        Availability::Busy => {}
        Availability::DoNotDisturb => {}
        Availability::BeRightBack => {}
        Availability::Away => {}
        Availability::Offline => {}
    } }
    fn traits<'de>(it: Availability) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: Backend { it }
    fn as_object<This>(it: &This) -> &dyn Backend where This: Backend { it }
    fn node<This>(it: &This) -> NodeView where This: Backend { <This as Backend>::node(it) }
    fn set_admin_troubles<This>(it: &This, argument1: TroubleSource) where This: Backend { <This as Backend>::set_admin_troubles(it, argument1) }
    fn readiness<'this, This>(it: &'this This) -> BoxFuture<'this, Result<(), Vec<String>>> where This: Backend { <This as Backend>::readiness(it) }
    fn not_ready<'this, This>(it: &'this This) where This: Backend { let _: BoxFuture<'this, Vec<_>> = <This as Backend>::not_ready(it); }
    fn cluster<'this, This>(it: &'this This) -> BoxFuture<'this, Option<ClusterView>> where This: Backend { <This as Backend>::cluster(it) }
    fn memory_limits<'this, This>(it: &'this This) -> BoxFuture<'this, Option<Vec<MemoryLimit>>> where This: Backend { <This as Backend>::memory_limits(it) }
    fn sessions<This>(it: &This, like: &str, order: Option<lyncpin::machine::order::Order<SessionColumn>>, max: usize) -> (Vec<SessionView>, usize) where This: Backend { <This as Backend>::sessions(it, like, order, max) }
    fn session<This>(it: &This, argument1: &str) -> Option<SessionView> where This: Backend { <This as Backend>::session(it, argument1) }
    fn users<This>(it: &This, argument1: &str, argument2: Option<Source>, argument3: Option<lyncpin::machine::order::Order<UserColumn>>, argument4: usize) -> (Vec<ListedUserView>, usize) where This: Backend { <This as Backend>::users(it, argument1, argument2, argument3, argument4) }
    fn user<This>(it: &This, id: &str) -> Option<ListedUserView> where This: Backend { <This as Backend>::user(it, id) }
    fn visit_users<This>(it: &This, visit: &mut dyn FnMut(Source, ListedUser)) where This: Backend { <This as Backend>::visit_users(it, visit) }
    fn person_id<This>(it: &This, argument1: &str) -> Option<String> where This: Backend { <This as Backend>::person_id(it, argument1) }
    fn unlinked_system<This>(it: &This, argument1: &str) -> Option<Problem> where This: Backend { <This as Backend>::unlinked_system(it, argument1) }
    fn reload_with_loss<'this, This>(it: &'this This) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::reload_with_loss(it) }
    fn users_config<This>(it: &This) -> lyncpin::config::Users where This: Backend { <This as Backend>::users_config(it) }
    fn user_sources<This>(it: &This) -> Vec<UserSourceView> where This: Backend { <This as Backend>::user_sources(it) }
    fn directory<This>(it: &This, argument1: &str, argument2: Option<lyncpin::machine::order::Order<DirectoryColumn>>, argument3: usize) -> (Vec<DirectoryEntryView>, usize) where This: Backend { <This as Backend>::directory(it, argument1, argument2, argument3) }
    fn accounts<'this, This>(it: &'this This) -> Result<&'this dyn AccountStore, lyncpin::admin::NotDone> where This: Backend { <This as Backend>::accounts(it) }
    fn domain<'this, This>(it: &'this This) -> Option<&'this dyn DomainCheck> where This: Backend { <This as Backend>::domain(it) }
    fn phone<'this, This>(it: &'this This) -> Result<&'this dyn PhoneBackend, lyncpin::admin::NotDone> where This: Backend { <This as Backend>::phone(it) }
    fn watch<This>(it: &This) -> Option<Watch> where This: Backend { <This as Backend>::watch(it) }
    fn links<'this, This>(it: &'this This) -> BoxFuture<'this, Vec<LinkView>> where This: Backend { <This as Backend>::links(it) }
    fn refusals<This>(it: &This) -> Vec<RefusalView> where This: Backend { <This as Backend>::refusals(it) }
    fn refusals_everywhere<'this, This>(it: &'this This) -> BoxFuture<'this, Vec<RefusalView>> where This: Backend { <This as Backend>::refusals_everywhere(it) }
    fn history<'this, This>(it: &'this This, argument1: Query) -> BoxFuture<'this, HistoryView> where This: Backend { <This as Backend>::history(it, argument1) }
    fn history_figures<'this, This>(it: &'this This, span: Span) -> BoxFuture<'this, HistoryFiguresView> where This: Backend { <This as Backend>::history_figures(it, span) }
    fn record<This>(it: &This, argument1: lyncpin::history::Entry) where This: Backend { <This as Backend>::record(it, argument1) }
    fn execute_at<'this, This>(it: &'this This, node: String, argument2: NodeCommand, argument3: Author) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::execute_at(it, node, argument2, argument3) }
    fn test_link<'this, This>(it: &'this This, link: String, argument2: Option<String>) -> BoxFuture<'this, Result<LinkTestView, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::test_link(it, link, argument2) }
    fn test_mail<'this, This>(it: &'this This) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::test_mail(it) }
    fn counters<This>(it: &This) -> Vec<(&'static str, &'static str, u64)> where This: Backend { <This as Backend>::counters(it) }
    fn figures<This>(it: &This) -> Figures where This: Backend { <This as Backend>::figures(it) }
    fn backup<'this, This>(it: &'this This) -> BoxFuture<'this, Result<Vec<u8>, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::backup(it) }
    fn restore<'this, This>(it: &'this This, file: BackupParts, argument2: bool) -> BoxFuture<'this, Result<RestoredView, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::restore(it, file, argument2) }
    fn trace<This>(it: &This, request: TraceRequest) -> Result<Tracing, lyncpin::admin::NotDone> where This: Backend { <This as Backend>::trace(it, request) }
    fn execute<'this, This>(it: &'this This, command: AdminCommand) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: Backend { <This as Backend>::execute(it, command) }
    struct Least<Own>(Own);
    impl<Own> Backend for Least<Own> where Self: Send + Sync + 'static {
        fn node(self: &Self) -> NodeView { any() }
        fn readiness(self: &Self) -> BoxFuture<'_, Result<(), Vec<String>>> { any() }
        fn cluster(self: &Self) -> BoxFuture<'_, Option<ClusterView>> { any() }
        fn sessions(self: &Self, _: &str, _: Option<lyncpin::machine::order::Order<SessionColumn>>, _: usize) -> (Vec<SessionView>, usize) { any() }
        fn links(self: &Self) -> BoxFuture<'_, Vec<LinkView>> { any() }
        fn refusals(self: &Self) -> Vec<RefusalView> { any() }
        fn counters(self: &Self) -> Vec<(&'static str, &'static str, u64)> { any() }
        fn backup(self: &Self) -> BoxFuture<'_, Result<Vec<u8>, lyncpin::admin::NotDone>> { any() }
        fn execute(self: &Self, _: AdminCommand) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
    }
    struct Most<Own>(Own);
    impl<Own> Backend for Most<Own> where Self: Send + Sync + 'static {
        fn node(self: &Self) -> NodeView { any() }
        fn readiness(self: &Self) -> BoxFuture<'_, Result<(), Vec<String>>> { any() }
        fn cluster(self: &Self) -> BoxFuture<'_, Option<ClusterView>> { any() }
        fn sessions(self: &Self, _: &str, _: Option<lyncpin::machine::order::Order<SessionColumn>>, _: usize) -> (Vec<SessionView>, usize) { any() }
        fn links(self: &Self) -> BoxFuture<'_, Vec<LinkView>> { any() }
        fn refusals(self: &Self) -> Vec<RefusalView> { any() }
        fn counters(self: &Self) -> Vec<(&'static str, &'static str, u64)> { any() }
        fn backup(self: &Self) -> BoxFuture<'_, Result<Vec<u8>, lyncpin::admin::NotDone>> { any() }
        fn execute(self: &Self, _: AdminCommand) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn set_admin_troubles(self: &Self, _: TroubleSource) { any() }
        fn memory_limits(self: &Self) -> BoxFuture<'_, Option<Vec<MemoryLimit>>> { any() }
        fn session(self: &Self, _: &str) -> Option<SessionView> { any() }
        fn users(self: &Self, _: &str, _: Option<Source>, _: Option<lyncpin::machine::order::Order<UserColumn>>, _: usize) -> (Vec<ListedUserView>, usize) { any() }
        fn user(self: &Self, _: &str) -> Option<ListedUserView> { any() }
        fn visit_users(self: &Self, _: &mut dyn FnMut(Source, ListedUser)) { any() }
        fn person_id(self: &Self, _: &str) -> Option<String> { any() }
        fn unlinked_system(self: &Self, _: &str) -> Option<Problem> { any() }
        fn reload_with_loss(self: &Self) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn users_config(self: &Self) -> lyncpin::config::Users { any() }
        fn user_sources(self: &Self) -> Vec<UserSourceView> { any() }
        fn directory(self: &Self, _: &str, _: Option<lyncpin::machine::order::Order<DirectoryColumn>>, _: usize) -> (Vec<DirectoryEntryView>, usize) { any() }
        fn accounts(self: &Self) -> Result<&dyn AccountStore, lyncpin::admin::NotDone> { any() }
        fn domain(self: &Self) -> Option<&dyn DomainCheck> { any() }
        fn phone(self: &Self) -> Result<&dyn PhoneBackend, lyncpin::admin::NotDone> { any() }
        fn watch(self: &Self) -> Option<Watch> { any() }
        fn refusals_everywhere(self: &Self) -> BoxFuture<'_, Vec<RefusalView>> { any() }
        fn history(self: &Self, _: Query) -> BoxFuture<'_, HistoryView> { any() }
        fn history_figures(self: &Self, _: Span) -> BoxFuture<'_, HistoryFiguresView> { any() }
        fn record(self: &Self, _: lyncpin::history::Entry) { any() }
        fn execute_at(self: &Self, _: String, _: NodeCommand, _: Author) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn test_link(self: &Self, _: String, _: Option<String>) -> BoxFuture<'_, Result<LinkTestView, lyncpin::admin::NotDone>> { any() }
        fn test_mail(self: &Self) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn figures(self: &Self) -> Figures { any() }
        fn restore(self: &Self, _: BackupParts, _: bool) -> BoxFuture<'_, Result<RestoredView, lyncpin::admin::NotDone>> { any() }
        fn trace(self: &Self, _: TraceRequest) -> Result<Tracing, lyncpin::admin::NotDone> { any() }
    }
    fn other_path(it: impl lyncpin::admin::Desk) -> impl lyncpin::admin::Backend { it }
};
const _: () = { fn alias(it: BackupParts) { let _: BoxStream<'static, std::io::Result<Bytes>> = it; } };
const _: () = {
    fn fields(it: BackupView) { let BackupView { folder, files, newest_at_ms } = it; let _: (String, usize, Option<u64>) = (folder, files, newest_at_ms); }
    fn traits<'de>(it: BackupView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: CallRouteView) { let CallRouteView { called, called_name, group } = it; let _: (String, String, String) = (called, called_name, group); }
    fn traits<'de>(it: CallRouteView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: lyncpin::admin::CallView) { let lyncpin::admin::CallView { state, with, names, since_ms } = it; let _: (String, Vec<String>, Vec<String>, Option<u64>) = (state, with, names, since_ms); }
    fn traits<'de>(it: lyncpin::admin::CallView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ClusterView) { let ClusterView { name, epoch, feature_level, leader, nodes, spare_failures, ready_for_switchover, ready_for_upgrade, drained, troubles } = it; let _: (String, u64, u32, Option<u64>, Vec<SeenNode>, usize, Readiness, Readiness, Option<DrainedView>, Vec<TroubleView>) = (name, epoch, feature_level, leader, nodes, spare_failures, ready_for_switchover, ready_for_upgrade, drained, troubles); }
    fn traits<'de>(it: ClusterView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: DirectoryColumn) { match it {
        DirectoryColumn::Name => {}
        DirectoryColumn::Department => {}
        DirectoryColumn::Number => {}
        DirectoryColumn::State => {}
    } }
    fn traits<'de>(it: DirectoryColumn) -> impl Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DirectoryEntryView) { let DirectoryEntryView { name, department, title, mail, user, numbers, state, presence } = it; let _: (String, String, String, String, String, Vec<String>, PhoneState, Option<ShownPresenceView>) = (name, department, title, mail, user, numbers, state, presence); }
    fn traits<'de>(it: DirectoryEntryView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: DomainCheck { it }
    fn as_object<This>(it: &This) -> &dyn DomainCheck where This: DomainCheck { it }
    fn find<'this, This>(it: &'this This, argument1: String) where This: DomainCheck { let _: BoxFuture<'this, Option<_>> = <This as DomainCheck>::find(it, argument1); }
    fn check<'this, This>(it: &'this This, name: String, password: Secret) -> BoxFuture<'this, Result<DomainSignIn, DomainRefusal>> where This: DomainCheck { <This as DomainCheck>::check(it, name, password) }
    fn is_down<This>(it: &This) -> bool where This: DomainCheck { <This as DomainCheck>::is_down(it) }
    struct Least<Own>(Own);
    impl<Own> DomainCheck for Least<Own> where Self: Send + Sync {
        fn check(self: &Self, _: String, _: Secret) -> BoxFuture<'_, Result<DomainSignIn, DomainRefusal>> { any() }
        fn is_down(self: &Self) -> bool { any() }
    }
};
const _: () = {
    fn fields(it: DomainRefusal) { let DomainRefusal { reason, is_down } = it; let _: (String, bool) = (reason, is_down); }
    fn traits(it: DomainRefusal) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DomainRole) { let DomainRole { account, role } = it; let _: (String, lyncpin::admin::Role) = (account, role); }
    fn traits<'de>(it: DomainRole) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DomainSignIn) { let DomainSignIn { name, domain } = it; let _: (String, DomainRole) = (name, domain); }
    fn traits(it: DomainSignIn) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Done) { let Done { done, moved, stayed, pause_max_ms, drained, pbx_id } = it; let _: (String, usize, usize, Option<u64>, Option<DrainedView>, Option<String>) = (done, moved, stayed, pause_max_ms, drained, pbx_id); }
    fn new(done: impl Into<String>) -> Done { Done::new(done) }
    fn traits<'de>(it: Done) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: DrainEndedView) { let DrainEndedView { at_ms, why } = it; let _: (u64, String) = (at_ms, why); }
    fn traits<'de>(it: DrainEndedView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: DrainedView) { let DrainedView { can_be_stopped, served_by } = it; let _: (String, String) = (can_be_stopped, served_by); }
    fn traits<'de>(it: DrainedView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: EnteredUser) { let EnteredUser { user, line, device, partition, system, is_licensed, name, department, title, mail } = it; let _: (String, String, String, Option<String>, Option<String>, bool, String, String, String, String) = (user, line, device, partition, system, is_licensed, name, department, title, mail); }
    fn traits<'de>(it: EnteredUser) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: lyncpin::admin::Event) { match it {
        lyncpin::admin::Event::Hello { node, version } => { let _: (String, String) = (node, version); }
        lyncpin::admin::Event::Gap { why } => { let _: (String,) = (why,); }
        lyncpin::admin::Event::Node(field0) => { let _: (NodeEvent,) = (field0,); }
        lyncpin::admin::Event::Leader { leader, term } => { let _: (Option<String>, u64) = (leader, term); }
        lyncpin::admin::Event::Pair { spare_failures, ready_for_switchover, ready_for_upgrade } => { let _: (usize, Readiness, Readiness) = (spare_failures, ready_for_switchover, ready_for_upgrade); }
        lyncpin::admin::Event::Load { node, sessions, calls, flows } => { let _: (String, usize, usize, usize) = (node, sessions, calls, flows); }
        lyncpin::admin::Event::Link { node, link } => { let _: (String, LinkView) = (node, link); }
        lyncpin::admin::Event::Session { session } => { let _: (SessionView,) = (session,); }
        lyncpin::admin::Event::Calls { id, user, calls } => { let _: (String, String, Vec<lyncpin::admin::CallView>) = (id, user, calls); }
        lyncpin::admin::Event::SessionEnded { id } => { let _: (String,) = (id,); }
        lyncpin::admin::Event::Sessions { changed } => { let _: (u64,) = (changed,); }
        lyncpin::admin::Event::Refusal { refusal } => { let _: (RefusalView,) = (refusal,); }
        lyncpin::admin::Event::Takeover { takeover } => { let _: (TakeoverView,) = (takeover,); }
    } }
    fn kind(it: &lyncpin::admin::Event) -> &'static str { lyncpin::admin::Event::kind(it) }
    fn traits<'de>(it: lyncpin::admin::Event) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: Figures) { let Figures { services, events, takeover_last_ms, traces, trace_lost, link_reconnects, listed_users, unused_entries, certificates, files } = it; let _: (Vec<(&'static str, &'static str, u64)>, u64, u64, u64, u64, Vec<(String, u64)>, Vec<(&'static str, u64)>, Option<u64>, Vec<(&'static str, i64)>, OpenFiles) = (services, events, takeover_last_ms, traces, trace_lost, link_reconnects, listed_users, unused_entries, certificates, files); }
    fn traits(it: Figures) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: FrontDeskView) { let FrontDeskView { park_number, own_mailbox_number, parked, queues } = it; let _: (Option<String>, Option<String>, Vec<ParkedCallView>, Vec<QueueView>) = (park_number, own_mailbox_number, parked, queues); }
    fn traits(it: FrontDeskView) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: FunctionView) { let FunctionView { name, works, is_needed, trouble } = it; let _: (String, Works, bool, Option<lyncpin::admin::Trouble>) = (name, works, is_needed, trouble); }
    fn is_possible(it: &FunctionView) -> bool { FunctionView::is_possible(it) }
    fn traits<'de>(it: FunctionView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: HistoryEntryView) { let HistoryEntryView { at_ms, node, kind, is_problem, user, user_name, by, device, number, name, says, reason, remedy } = it; let _: (u64, String, lyncpin::history::Kind, bool, String, String, String, String, String, String, String, String, String) = (at_ms, node, kind, is_problem, user, user_name, by, device, number, name, says, reason, remedy); }
    fn traits<'de>(it: HistoryEntryView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: HistoryFiguresView) { let HistoryFiguresView { span, step_s, nodes, missing } = it; let _: (Span, u64, Vec<NodePointsView>, Vec<MissingNodeView>) = (span, step_s, nodes, missing); }
    fn traits<'de>(it: HistoryFiguresView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: HistoryView) { let HistoryView { entries, has_more, missing } = it; let _: (Vec<HistoryEntryView>, bool, Vec<MissingNodeView>) = (entries, has_more, missing); }
    fn traits<'de>(it: HistoryView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ImportChangeView) { let ImportChangeView { change, user, name, person, details } = it; let _: (String, String, String, Option<String>, Vec<String>) = (change, user, name, person, details); }
    fn traits<'de>(it: ImportChangeView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ImportView) { let ImportView { is_entered, users, new, changed, unchanged, removed, changes, faults, problems, columns, sheets, workbook } = it; let _: (bool, usize, usize, usize, usize, usize, Vec<ImportChangeView>, usize, Vec<RowProblemView>, Vec<_>, Vec<String>, Vec<String>) = (is_entered, users, new, changed, unchanged, removed, changes, faults, problems, columns, sheets, workbook); }
    fn traits<'de>(it: ImportView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: LinkTestView) { let LinkTestView { link, system, address, logged_in_ms, trouble, advice, phones } = it; let _: (String, Option<String>, String, Option<u64>, Option<lyncpin::admin::Trouble>, Option<String>, Vec<PhoneTestView>) = (link, system, address, logged_in_ms, trouble, advice, phones); }
    fn traits<'de>(it: LinkTestView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: LinkView) { let LinkView { name, system, address, state, is_silent, generation, last_error, next_try_in_ms, sessions, monitors, recovering, outstanding, heartbeat_rtt_ms, unreadable } = it; let _: (String, Option<String>, String, String, bool, u64, Option<String>, Option<u64>, usize, usize, usize, usize, Option<u64>, Option<String>) = (name, system, address, state, is_silent, generation, last_error, next_try_in_ms, sessions, monitors, recovering, outstanding, heartbeat_rtt_ms, unreadable); }
    fn traits<'de>(it: LinkView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ListedUserView) { let ListedUserView { id, version, source, user, name, department, title, mail, line, device, partition, system, is_licensed, problem, remedy } = it; let _: (String, u64, Source, String, String, String, String, String, String, String, Option<String>, Option<String>, bool, Option<String>, Option<String>) = (id, version, source, user, name, department, title, mail, line, device, partition, system, is_licensed, problem, remedy); }
    fn traits<'de>(it: ListedUserView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: LogLevelRequest) { let LogLevelRequest { filter, for_s } = it; let _: (Option<String>, Option<u64>) = (filter, for_s); }
    fn other_path(it: lyncpin::admin::LogLevelWish) -> LogLevelRequest { it }
    fn traits<'de>(it: LogLevelRequest) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: LogLevelView) { let LogLevelView { filter, configured, returns_in_s } = it; let _: (String, String, Option<u64>) = (filter, configured, returns_in_s); }
    fn traits<'de>(it: LogLevelView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: MeView) { let MeView { name, role, proof } = it; let _: (String, lyncpin::admin::Role, String) = (name, role, proof); }
    fn traits<'de>(it: MeView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: MissedCallView) { let MissedCallView { number, name, at_ms, is_seen } = it; let _: (String, String, u64, bool) = (number, name, at_ms, is_seen); }
    fn traits<'de>(it: MissedCallView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: MissingNodeView) { let MissingNodeView { node, why } = it; let _: (String, String) = (node, why); }
    fn traits<'de>(it: MissingNodeView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: NearestView) { let NearestView { user, name, line, device, source } = it; let _: (String, String, String, String, Source) = (user, name, line, device, source); }
    fn traits<'de>(it: NearestView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: NewAccount) { let NewAccount { name, role, password, user } = it; let _: (String, lyncpin::admin::Role, String, Option<String>) = (name, role, password, user); }
    fn traits<'de>(it: NewAccount) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: NodeCommand) { match it {
        NodeCommand::Drain => {}
        NodeCommand::Undrain => {}
        NodeCommand::Switchover => {}
        NodeCommand::Reload => {}
    } }
    fn traits<'de>(it: NodeCommand) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: NodeEvent) { let NodeEvent { node, role, is_answering, version, may_act, is_ready, not_ready, is_draining } = it; let _: (String, String, bool, Option<String>, Option<bool>, Option<bool>, Vec<String>, bool) = (node, role, is_answering, version, may_act, is_ready, not_ready, is_draining); }
    fn traits<'de>(it: NodeEvent) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: NodePointsView) { let NodePointsView { node, points } = it; let _: (String, Vec<Point>) = (node, points); }
    fn traits<'de>(it: NodePointsView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: NodeView) { let NodeView { name, host, version, commit, feature_level_max, uptime_s, voter, service, troubles } = it; let _: (String, Option<String>, String, Option<String>, u32, u64, Option<VoterView>, Option<ServiceView>, Vec<TroubleView>) = (name, host, version, commit, feature_level_max, uptime_s, voter, service, troubles); }
    fn traits<'de>(it: NodeView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: lyncpin::admin::NotDone) { match it {
        lyncpin::admin::NotDone::Refused(field0) => { let _: (String,) = (field0,); }
        lyncpin::admin::NotDone::Failed(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits<'de>(it: lyncpin::admin::NotDone) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::admin::OPERATOR_HEADER }; } };
const _: () = {
    fn fields(it: ParkedCallView) { let ParkedCallView { space, caller } = it; let _: (String, WaitingCallerView) = (space, caller); }
    fn traits(it: ParkedCallView) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: PhoneBackend { it }
    fn as_object<This>(it: &This) -> &dyn PhoneBackend where This: PhoneBackend { it }
    fn check_domain_account<'this, This>(it: &'this This, name: String, password: Secret) -> BoxFuture<'this, Option<Result<(String, String), DomainRefusal>>> where This: PhoneBackend { <This as PhoneBackend>::check_domain_account(it, name, password) }
    fn has_domain<This>(it: &This) -> bool where This: PhoneBackend { <This as PhoneBackend>::has_domain(it) }
    fn find_domain_account<'this, This>(it: &'this This, argument1: String) where This: PhoneBackend { let _: BoxFuture<'this, Option<_>> = <This as PhoneBackend>::find_domain_account(it, argument1); }
    fn is_address_of<This>(it: &This, argument1: &str, argument2: &str) -> bool where This: PhoneBackend { <This as PhoneBackend>::is_address_of(it, argument1, argument2) }
    fn listed_account<'this, This>(it: &'this This, argument1: String) -> BoxFuture<'this, Option<String>> where This: PhoneBackend { <This as PhoneBackend>::listed_account(it, argument1) }
    fn has_phone<This>(it: &This, user: &str) -> bool where This: PhoneBackend { <This as PhoneBackend>::has_phone(it, user) }
    fn note_refusal<This>(it: &This, argument1: &str) where This: PhoneBackend { <This as PhoneBackend>::note_refusal(it, argument1, any::<_>()) }
    fn note_sign_in<This>(it: &This, argument1: &str) where This: PhoneBackend { <This as PhoneBackend>::note_sign_in(it, argument1) }
    fn load<This>(it: &This, user: &str) -> Result<PersonalPhone, lyncpin::admin::NotDone> where This: PhoneBackend { <This as PhoneBackend>::load(it, user) }
    fn change<'this, This>(it: &'this This, user: String, change: PhoneChange) -> BoxFuture<'this, Result<(), lyncpin::admin::NotDone>> where This: PhoneBackend { <This as PhoneBackend>::change(it, user, change) }
    fn watch<This>(it: &This, user: &str) -> Result<tokio::sync::watch::Receiver<Arc<PhoneView>>, lyncpin::admin::NotDone> where This: PhoneBackend { <This as PhoneBackend>::watch(it, user) }
    fn appearances<'this, This>(it: &'this This, user: String) -> BoxFuture<'this, Vec<AppearanceView>> where This: PhoneBackend { <This as PhoneBackend>::appearances(it, user) }
    fn choose<'this, This>(it: &'this This, user: String, choice: lyncpin::machine::personal_phone::Choice) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: PhoneBackend { <This as PhoneBackend>::choose(it, user, choice) }
    fn execute<'this, This>(it: &'this This, user: String, command: PhoneCommand) -> BoxFuture<'this, Result<Done, lyncpin::admin::NotDone>> where This: PhoneBackend { <This as PhoneBackend>::execute(it, user, command) }
    fn people<This>(it: &This, argument1: &str) where This: PhoneBackend { let _: Box<dyn FnMut() -> Option<_> + Send> = <This as PhoneBackend>::people(it, argument1); }
    fn call_events<This>(it: &This, argument1: Option<&str>) -> BoxStream<'static, (String, Value)> where This: PhoneBackend { <This as PhoneBackend>::call_events(it, argument1) }
    fn site_tokens<This>(it: &This) where This: PhoneBackend { let _: Result<_, lyncpin::admin::NotDone> = <This as PhoneBackend>::site_tokens(it); }
    fn change_tokens<'this, This>(it: &'this This, argument1: Option<String>) where This: PhoneBackend { let _: BoxFuture<'this, Result<(), _>> = <This as PhoneBackend>::change_tokens(it, argument1, any::<Box<dyn Fn(&mut _) -> Result<(), _> + Send + Sync>>()); }
    fn time<This>(it: &This) where This: PhoneBackend { let _: Option<_> = <This as PhoneBackend>::time(it); }
    fn serves_alone<This>(it: &This) -> bool where This: PhoneBackend { <This as PhoneBackend>::serves_alone(it) }
    fn order<'this, This>(it: &'this This, user: String) where This: PhoneBackend { let _: BoxFuture<'this, Result<Done, _>> = <This as PhoneBackend>::order(it, user, any::<_>()); }
    struct Least<Own>(Own);
    impl<Own> PhoneBackend for Least<Own> where Self: Send + Sync {
        fn check_domain_account(self: &Self, _: String, _: Secret) -> BoxFuture<'_, Option<Result<(String, String), DomainRefusal>>> { any() }
        fn has_phone(self: &Self, _: &str) -> bool { any() }
        fn load(self: &Self, _: &str) -> Result<PersonalPhone, lyncpin::admin::NotDone> { any() }
        fn change(self: &Self, _: String, _: PhoneChange) -> BoxFuture<'_, Result<(), lyncpin::admin::NotDone>> { any() }
        fn watch(self: &Self, _: &str) -> Result<tokio::sync::watch::Receiver<Arc<PhoneView>>, lyncpin::admin::NotDone> { any() }
        fn appearances(self: &Self, _: String) -> BoxFuture<'_, Vec<AppearanceView>> { any() }
        fn choose(self: &Self, _: String, _: lyncpin::machine::personal_phone::Choice) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn execute(self: &Self, _: String, _: PhoneCommand) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
    }
    struct Most<Own>(Own);
    impl<Own> PhoneBackend for Most<Own> where Self: Send + Sync {
        fn check_domain_account(self: &Self, _: String, _: Secret) -> BoxFuture<'_, Option<Result<(String, String), DomainRefusal>>> { any() }
        fn has_phone(self: &Self, _: &str) -> bool { any() }
        fn load(self: &Self, _: &str) -> Result<PersonalPhone, lyncpin::admin::NotDone> { any() }
        fn change(self: &Self, _: String, _: PhoneChange) -> BoxFuture<'_, Result<(), lyncpin::admin::NotDone>> { any() }
        fn watch(self: &Self, _: &str) -> Result<tokio::sync::watch::Receiver<Arc<PhoneView>>, lyncpin::admin::NotDone> { any() }
        fn appearances(self: &Self, _: String) -> BoxFuture<'_, Vec<AppearanceView>> { any() }
        fn choose(self: &Self, _: String, _: lyncpin::machine::personal_phone::Choice) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn execute(self: &Self, _: String, _: PhoneCommand) -> BoxFuture<'_, Result<Done, lyncpin::admin::NotDone>> { any() }
        fn has_domain(self: &Self) -> bool { any() }
        fn is_address_of(self: &Self, _: &str, _: &str) -> bool { any() }
        fn listed_account(self: &Self, _: String) -> BoxFuture<'_, Option<String>> { any() }
        fn note_sign_in(self: &Self, _: &str) { any() }
        fn call_events(self: &Self, _: Option<&str>) -> BoxStream<'static, (String, Value)> { any() }
        fn serves_alone(self: &Self) -> bool { any() }
    }
};
const _: () = {
    fn variants(it: PhoneCallState) { match it {
        PhoneCallState::Incoming => {}
        PhoneCallState::Dialling => {}
        PhoneCallState::Ringing => {}
        PhoneCallState::Talking => {}
        PhoneCallState::Held => {}
        PhoneCallState::Failed => {}
    } }
    fn traits<'de>(it: PhoneCallState) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PhoneCallView) { let PhoneCallView { id, state, is_outgoing, number, name, others, since_ms, failure, crm_url, consults_for, route } = it; let _: (String, PhoneCallState, bool, String, String, usize, u64, Option<_>, Option<String>, Option<String>, Option<CallRouteView>) = (id, state, is_outgoing, number, name, others, since_ms, failure, crm_url, consults_for, route); }
    fn traits<'de>(it: PhoneCallView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = { fn alias(it: PhoneChange) { let _: Box<dyn Fn(&mut PersonalPhone) + Send + Sync> = it; } };
const _: () = {
    fn variants(it: PhoneCommand) { match it {
        PhoneCommand::Call { number } => { let _: (String,) = (number,); }
        PhoneCommand::Answer { call } => { let _: (String,) = (call,); }
        PhoneCommand::Hold { call } => { let _: (String,) = (call,); }
        PhoneCommand::Resume { call } => { let _: (String,) = (call,); }
        PhoneCommand::End { call } => { let _: (String,) = (call,); }
        PhoneCommand::Transfer { call, number } => { let _: (String, String) = (call, number); }
        PhoneCommand::Connect { held, active } => { let _: (String, String) = (held, active); }
        PhoneCommand::Digits { call, digits } => { let _: (String, String) = (call, digits); }
        PhoneCommand::Forward { number } => { let _: (Option<String>,) = (number,); }
        PhoneCommand::DoNotDisturb { is_on } => { let _: (bool,) = (is_on,); }
        PhoneCommand::SeeMissed => {}
        PhoneCommand::Consult { call, number } => { let _: (String, String) = (call, number); }
        PhoneCommand::Conference { held, active } => { let _: (String, String) = (held, active); }
        PhoneCommand::Swap { held, active } => { let _: (String, String) = (held, active); }
        PhoneCommand::Reconnect { held, active } => { let _: (String, String) = (held, active); }
        PhoneCommand::ClearRecent => {}
        PhoneCommand::AddFavourite { number } => { let _: (String,) = (number,); }
        PhoneCommand::RemoveFavourite { number } => { let _: (String,) = (number,); }
        PhoneCommand::PickUp { number } => { let _: (String,) = (number,); }
        PhoneCommand::ToMailbox { call, number } => { let _: (String, String) = (call, number); }
        PhoneCommand::Refresh => {}
    } }
    fn traits<'de>(it: PhoneCommand) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PhoneSignedInView) { let PhoneSignedInView { token, user } = it; let _: (String, String) = (token, user); }
    fn traits<'de>(it: PhoneSignedInView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: PhoneState) { match it {
        PhoneState::Unknown => {}
        PhoneState::NotConnected => {}
        PhoneState::Idle => {}
        PhoneState::Forwarded => {}
        PhoneState::DoNotDisturb => {}
        PhoneState::Ringing => {}
        PhoneState::InCall => {}
    } }
    fn traits<'de>(it: PhoneState) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: PhoneStatus) { match it {
        PhoneStatus::Connecting => {}
        PhoneStatus::Ready => {}
        PhoneStatus::OutOfService => {}
        PhoneStatus::NotChosen => {}
        PhoneStatus::Refused => {}
    } }
    fn traits<'de>(it: PhoneStatus) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PhoneTestView) { let PhoneTestView { phone, functions } = it; let _: (String, Vec<FunctionView>) = (phone, functions); }
    fn traits<'de>(it: PhoneTestView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PhoneView) { let PhoneView { user, name, status, problem, problem_code, line, device, calls, is_do_not_disturb, forwarded_to, forwarded_if_busy, forwarded_if_no_answer, has_voicemail, can, missed, recent, recent_list, failed } = it; let _: (String, String, PhoneStatus, Option<String>, Option<_>, String, String, Vec<PhoneCallView>, bool, Option<String>, Option<String>, Option<String>, bool, Vec<String>, Vec<MissedCallView>, Vec<_>, String, Option<_>) = (user, name, status, problem, problem_code, line, device, calls, is_do_not_disturb, forwarded_to, forwarded_if_busy, forwarded_if_no_answer, has_voicemail, can, missed, recent, recent_list, failed); }
    fn traits<'de>(it: PhoneView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PresencePoolView) { let PresencePoolView { name, is_up, why, people, refused } = it; let _: (String, bool, Option<String>, usize, usize) = (name, is_up, why, people, refused); }
    fn traits<'de>(it: PresencePoolView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: PresenceView) { let PresenceView { works_here, people, pools } = it; let _: (bool, usize, Vec<PresencePoolView>) = (works_here, people, pools); }
    fn traits<'de>(it: PresenceView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: QueueView) { let QueueView { name, is_logged_in, is_paused, log_in_number, pause_number, callers } = it; let _: (String, bool, bool, Option<String>, Option<String>, Vec<WaitingCallerView>) = (name, is_logged_in, is_paused, log_in_number, pause_number, callers); }
    fn traits(it: QueueView) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: Readiness) { let Readiness { is_so, reasons } = it; let _: (bool, Vec<String>) = (is_so, reasons); }
    fn other_path(it: lyncpin::admin::Judgement) -> Readiness { it }
    fn of(reasons: Vec<String>) -> Readiness { Readiness::of(reasons) }
    fn traits<'de>(it: Readiness) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: RefusalView) { let RefusalView { at_ms, node, user, line, reason, remedy, client, nearest, cause, is_fixed } = it; let _: (u64, String, String, String, String, String, String, Option<NearestView>, String, bool) = (at_ms, node, user, line, reason, remedy, client, nearest, cause, is_fixed); }
    fn traits<'de>(it: RefusalView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: RestoredView) { let RestoredView { done, accounts, users, choices, sessions, skipped } = it; let _: (Done, usize, usize, usize, usize, Vec<SkippedView>) = (done, accounts, users, choices, sessions, skipped); }
    fn traits(it: RestoredView) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
    fn traits_2<'de>(it: RestoredView) -> impl Deserialize<'de> where RestoredView: Default { it }
};
const _: () = {
    fn variants(it: lyncpin::admin::Role) { match it {
        lyncpin::admin::Role::User => {}
        lyncpin::admin::Role::Viewer => {}
        lyncpin::admin::Role::Operator => {}
        lyncpin::admin::Role::Administrator => {}
    } }
    fn ALL() { let _: [lyncpin::admin::Role; 4] = const { lyncpin::admin::Role::ALL }; }
    fn name(it: lyncpin::admin::Role) -> &'static str { lyncpin::admin::Role::name(it) }
    fn traits<'de>(it: lyncpin::admin::Role) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: RowProblemView) { let RowProblemView { is_warning, line, field, value, says, remedy } = it; let _: (bool, Option<usize>, String, Option<String>, String, String) = (is_warning, line, field, value, says, remedy); }
    fn traits<'de>(it: RowProblemView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: SeenNode) { let SeenNode { id, name, role, address, lag, says } = it; let _: (u64, String, String, String, Option<u64>, Option<NodeView>) = (id, name, role, address, lag, says); }
    fn traits<'de>(it: SeenNode) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ServiceView) { let ServiceView { is_ready, not_ready, is_draining, is_stopping, drain_ended, is_starting, waits_for, serves_alone, may_serve_alone, sessions, calls, flows, links_up, links, links_down, link_states, unlinked_systems, refused_phones, last_takeover, users, presence, trunk, backup, way_in, without_teams_account, tested_urls } = it; let _: (bool, Vec<String>, bool, bool, Option<DrainEndedView>, bool, Option<String>, bool, bool, usize, usize, usize, usize, usize, Vec<String>, Option<Vec<LinkView>>, Vec<String>, _, Option<TakeoverView>, Option<UsersView>, Option<PresenceView>, Option<TrunkView>, Option<BackupView>, Option<_>, Vec<String>, Vec<String>) = (is_ready, not_ready, is_draining, is_stopping, drain_ended, is_starting, waits_for, serves_alone, may_serve_alone, sessions, calls, flows, links_up, links, links_down, link_states, unlinked_systems, refused_phones, last_takeover, users, presence, trunk, backup, way_in, without_teams_account, tested_urls); }
    fn traits<'de>(it: ServiceView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: SessionColumn) { match it {
        SessionColumn::User => {}
        SessionColumn::Device => {}
        SessionColumn::Calls => {}
        SessionColumn::Node => {}
        SessionColumn::Link => {}
    } }
    fn traits<'de>(it: SessionColumn) -> impl Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SessionView) { let SessionView { id, user, name, device, line, link, node, client, since_ms, is_out_of_service, problem, monitors, calls } = it; let _: (String, String, String, String, String, String, String, String, Option<u64>, bool, Option<String>, usize, Vec<lyncpin::admin::CallView>) = (id, user, name, device, line, link, node, client, since_ms, is_out_of_service, problem, monitors, calls); }
    fn traits<'de>(it: SessionView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: ShownPresenceView) { let ShownPresenceView { availability, text } = it; let _: (Availability, String) = (availability, text); }
    fn traits<'de>(it: ShownPresenceView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: lyncpin::admin::SignIn) { let lyncpin::admin::SignIn { id, name, domain, .. } = it; let _: (String, String, Option<DomainRole>) = (id, name, domain); }
    fn new(id: String, name: String, now_ms: u64) -> lyncpin::admin::SignIn { lyncpin::admin::SignIn::new(id, name, now_ms) }
    fn of_domain(id: String, name: String, domain: DomainRole, now_ms: u64) -> lyncpin::admin::SignIn { lyncpin::admin::SignIn::of_domain(id, name, domain, now_ms) }
    fn is_use_due(it: &lyncpin::admin::SignIn, now_ms: u64) -> bool { lyncpin::admin::SignIn::is_use_due(it, now_ms) }
    fn traits<'de>(it: lyncpin::admin::SignIn) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SignedInView) { let SignedInView { token, name, role } = it; let _: (String, String, lyncpin::admin::Role) = (token, name, role); }
    fn traits<'de>(it: SignedInView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: SkippedView) { let SkippedView { what, reason, count, names, says, is_problem } = it; let _: (String, String, usize, Vec<String>, String, bool) = (what, reason, count, names, says, is_problem); }
    fn traits<'de>(it: SkippedView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: lyncpin::admin::StartError) { match it {
        lyncpin::admin::StartError::Listen { address, source } => { let _: (String, Error) = (address, source); }
        lyncpin::admin::StartError::PhonePageListen { address, source } => { let _: (String, Error) = (address, source); }
        lyncpin::admin::StartError::Tls(field0) => { let _: (TlsError,) = (field0,); }
        lyncpin::admin::StartError::Secret(field0) => { let _: (SecretError,) = (field0,); }
        lyncpin::admin::StartError::Hash(field0) => { let _: (String,) = (field0,); }
        lyncpin::admin::StartError::Thread(field0) => { let _: (Error,) = (field0,); }
    } }
    fn traits(it: lyncpin::admin::StartError) -> impl From<SecretError> + From<TlsError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = { fn constant() { let _: u64 = const { lyncpin::admin::TRACE_S_MAX }; } };
const _: () = {
    fn fields(it: TakeoverView) { let TakeoverView { at_ms, is_planned, from, to, moved, stayed, gap_ms } = it; let _: (u64, bool, Option<String>, String, usize, usize, u64) = (at_ms, is_planned, from, to, moved, stayed, gap_ms); }
    fn traits<'de>(it: TakeoverView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: TraceRequest) { let TraceRequest { who, shows_numbers, for_s } = it; let _: (String, bool, u64) = (who, shows_numbers, for_s); }
    fn other_path(it: lyncpin::admin::TraceWish) -> TraceRequest { it }
    fn traits<'de>(it: TraceRequest) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: lyncpin::admin::Trouble) { let lyncpin::admin::Trouble { cause, remedy } = it; let _: (String, String) = (cause, remedy); }
    fn other_path(it: lyncpin::gateway::Trouble) -> lyncpin::admin::Trouble { it }
    fn new(cause: impl Into<String>, remedy: impl Into<String>) -> lyncpin::admin::Trouble { lyncpin::admin::Trouble::new(cause, remedy) }
    fn traits<'de>(it: lyncpin::admin::Trouble) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = { fn alias(it: TroubleSource) { let _: Arc<dyn Fn() -> Vec<TroubleView> + Send + Sync> = it; } };
const _: () = {
    fn fields(it: TroubleView) { let TroubleView { what, says, remedy } = it; let _: (String, String, String) = (what, says, remedy); }
    fn traits<'de>(it: TroubleView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: TrunkPeerView) { let TrunkPeerView { name, side, is_up, why, calls } = it; let _: (String, String, bool, Option<String>, usize) = (name, side, is_up, why, calls); }
    fn traits<'de>(it: TrunkPeerView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: TrunkView) { let TrunkView { calls, peers } = it; let _: (usize, Vec<TrunkPeerView>) = (calls, peers); }
    fn traits<'de>(it: TrunkView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: UserColumn) { match it {
        UserColumn::User => {}
        UserColumn::Line => {}
        UserColumn::Device => {}
        UserColumn::Source => {}
    } }
    fn traits<'de>(it: UserColumn) -> impl Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: UserSourceView) { let UserSourceView { source, users, read_at_ms, problem, remedy, left_out } = it; let _: (Source, usize, Option<u64>, Option<String>, Option<String>, Vec<LeftOutAccounts>) = (source, users, read_at_ms, problem, remedy, left_out); }
    fn traits<'de>(it: UserSourceView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: UsersFileView) { let UsersFileView { count, digest, is_new, counts } = it; let _: (usize, String, bool, bool) = (count, digest, is_new, counts); }
    fn traits<'de>(it: UsersFileView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: UsersView) { let UsersView { count, digest, is_new, file } = it; let _: (usize, String, bool, Option<UsersFileView>) = (count, digest, is_new, file); }
    fn traits<'de>(it: UsersView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: VoterView) { let VoterView { id, name, role, leader, term, may_act, incarnation, applied, last, records, log_bytes, disk_bytes, voters, voting, feature_level } = it; let _: (u64, String, lyncpin_cluster::raft::Role, Option<u64>, u64, bool, Option<u64>, Option<u64>, Option<u64>, usize, u64, u64, BTreeMap<u64, lyncpin_cluster::raft::Voter>, BTreeSet<u64>, u32) = (id, name, role, leader, term, may_act, incarnation, applied, last, records, log_bytes, disk_bytes, voters, voting, feature_level); }
    fn other_path(it: lyncpin_cluster::node::Status) -> VoterView { it }
    fn other_path_2(it: lyncpin::store::cluster_node::Status) -> VoterView { it }
    fn other_path_3(it: lyncpin::store::pair::Status) -> VoterView { it }
    fn traits<'de>(it: VoterView) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: WaitingCallerView) { let WaitingCallerView { number, name, since_ms } = it; let _: (String, String, u64) = (number, name, since_ms); }
    fn traits(it: WaitingCallerView) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn variants(it: Works) { match it {
        Works::Yes => {}
        Works::Offered => {}
        Works::Unknown => {}
        Works::No => {}
    } }
    fn traits<'de>(it: Works) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn check_certificate(config: &Admin) -> Result<(), lyncpin::admin::StartError> { lyncpin::admin::check_certificate(config) } };
const _: () = { fn check_secret(secret: Secret) -> Result<(), lyncpin::admin::StartError> { lyncpin::admin::check_secret(secret) } };
const _: () = { fn hash_of(secret: &str) -> Option<String> { lyncpin::admin::hash_of(secret) } };
const _: () = { fn metric_names() -> impl Iterator<Item = &'static str> { lyncpin::admin::metric_names() } };
const _: () = {
    fn seconds_until(unix_s: i64) -> i64 { lyncpin::admin::seconds_until(unix_s) }
    fn seconds_until_2(unix_s: i64) -> i64 { lyncpin::clock::seconds_until(unix_s) }
};
use lyncpin::cli as _;
const _: () = {
    fn fields(it: Cli) { let Cli { command, until_input_ends } = it; let _: (lyncpin::cli::Command, bool) = (command, until_input_ends); }
    fn traits(it: Cli) -> impl Args + CommandFactory + FromArgMatches + Parser + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cli::Command) { match it {
        lyncpin::cli::Command::Init(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::Command::Join(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::Command::SetAddress(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::Command::Serve(field0) => { let _: (Serve,) = (field0,); }
        lyncpin::cli::Command::Witness(field0) => { let _: (Witness,) = (field0,); }
        lyncpin::cli::Command::KeepAddress(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::Command::Up(field0) => { let _: (Up,) = (field0,); }
        lyncpin::cli::Command::Ctl(field0) => { let _: (Ctl,) = (field0,); }
        lyncpin::cli::Command::Users(field0) => { let _: (lyncpin::cli::users::Users,) = (field0,); }
        lyncpin::cli::Command::CheckConfig(field0) => { let _: (CheckConfig,) = (field0,); }
        lyncpin::cli::Command::CheckDirectory(field0) => { let _: (CheckDirectory,) = (field0,); }
        lyncpin::cli::Command::CheckPhones(field0) => { let _: (CheckPhones,) = (field0,); }
        lyncpin::cli::Command::CheckTeams(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::Command::DialPlan(field0) => { let _: (DialPlanCommand,) = (field0,); }
        lyncpin::cli::Command::Certs(field0) => { let _: (Certs,) = (field0,); }
        lyncpin::cli::Command::Lab(field0) => { let _: (lyncpin::cli::lab::Lab,) = (field0,); }
        lyncpin::cli::Command::Completions(field0) => { let _: (Completions,) = (field0,); }
        lyncpin::cli::Command::ExitWatch(field0) => { let _: (ExitWatch,) = (field0,); }
        lyncpin::cli::Command::Openapi => {}
        lyncpin::cli::Command::Reference(field0) => { let _: (_,) = (field0,); }
    } }
    fn traits(it: lyncpin::cli::Command) -> impl FromArgMatches + Subcommand + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::certs as _;
const _: () = {
    fn fields(it: Certs) { let Certs { dir, voters, fqdn, client, name, use_ca, days, json } = it; let _: (PathBuf, Vec<u32>, Option<Host>, Vec<Host>, Vec<Host>, bool, u32, bool) = (dir, voters, fqdn, client, name, use_ca, days, json); }
    fn run(it: &Certs, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { Certs::run(it, out, err) }
    fn traits(it: Certs) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Made) { let Made { file, what, is_secret, .. } = it; let _: (PathBuf, String, bool) = (file, what, is_secret); }
    fn traits(it: Made) -> impl Serialize + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::check_config as _;
const _: () = {
    fn fields(it: CheckConfig) { let CheckConfig { file, json, reference } = it; let _: (Option<PathBuf>, bool, bool) = (file, json, reference); }
    fn run(it: &CheckConfig, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { CheckConfig::run(it, out, err) }
    fn traits(it: CheckConfig) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cli::check_config::Report) { let lyncpin::cli::check_config::Report { file, faults, warnings, links, users, problems } = it; let _: (String, usize, usize, Option<usize>, Option<usize>, Vec<Problem>) = (file, faults, warnings, links, users, problems); }
    fn of_file(path: &Path) -> lyncpin::cli::check_config::Report { lyncpin::cli::check_config::Report::of_file(path) }
    fn read(path: &Path) -> (lyncpin::cli::check_config::Report, Config, Option<DirectoryWatch>) { lyncpin::cli::check_config::Report::read(path) }
    fn new(file: impl Into<String>, problems: Vec<Problem>) -> lyncpin::cli::check_config::Report { lyncpin::cli::check_config::Report::new(file, problems) }
    fn is_good(it: &lyncpin::cli::check_config::Report) -> bool { lyncpin::cli::check_config::Report::is_good(it) }
    fn traits(it: lyncpin::cli::check_config::Report) -> impl Serialize + Clone + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::check_directory as _;
const _: () = {
    fn fields(it: CheckDirectory) { let CheckDirectory { file, numbers, all, json } = it; let _: (PathBuf, bool, bool, bool) = (file, numbers, all, json); }
    fn run(it: &CheckDirectory, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { CheckDirectory::run(it, out, err) }
    fn traits(it: CheckDirectory) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::check_phones as _;
const _: () = {
    fn fields(it: CheckPhones) { let CheckPhones { file, phones, ring_from, system, json } = it; let _: (PathBuf, Vec<String>, Option<String>, Option<String>, bool) = (file, phones, ring_from, system, json); }
    fn run(it: &CheckPhones, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { CheckPhones::run(it, out, err) }
    fn traits(it: CheckPhones) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::completions as _;
const _: () = {
    fn fields(it: Completions) { let Completions { shell } = it; let _: (Shell,) = (shell,); }
    fn run(it: &Completions, out: &mut impl Write) -> std::io::Result<ExitCode> { Completions::run(it, out) }
    fn traits(it: Completions) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::ctl as _;
const _: () = {
    fn fields(it: Ctl) { let Ctl { node, json, what } = it; let _: (_, bool, lyncpin::cli::ctl::What) = (node, json, what); }
    fn run(it: &Ctl, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { Ctl::run(it, out, err) }
    fn traits(it: Ctl) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cli::ctl::What) { match it {
        lyncpin::cli::ctl::What::Status => {}
        lyncpin::cli::ctl::What::Check(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::TestMail => {}
        lyncpin::cli::ctl::What::Sessions { like, max } => { let _: (Option<String>, usize) = (like, max); }
        lyncpin::cli::ctl::What::Links => {}
        lyncpin::cli::ctl::What::Refusals => {}
        lyncpin::cli::ctl::What::Trace(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::History(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::Drain => {}
        lyncpin::cli::ctl::What::Undrain => {}
        lyncpin::cli::ctl::What::Switchover => {}
        lyncpin::cli::ctl::What::Rehearse => {}
        lyncpin::cli::ctl::What::Reload => {}
        lyncpin::cli::ctl::What::LogLevel { filter, length, reset } => { let _: (Option<String>, Option<Duration>, bool) = (filter, length, reset); }
        lyncpin::cli::ctl::What::Backup { file } => { let _: (PathBuf,) = (file,); }
        lyncpin::cli::ctl::What::Restore { file, also_removed } => { let _: (PathBuf, bool) = (file, also_removed); }
        lyncpin::cli::ctl::What::JoinToken(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::Balancer => {}
        lyncpin::cli::ctl::What::Certificate(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::Remove { id } => { let _: (u64,) = (id,); }
        lyncpin::cli::ctl::What::RaiseFeatureLevel => {}
        lyncpin::cli::ctl::What::Config(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::Account(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::CrmToken(field0) => { let _: (_,) = (field0,); }
        lyncpin::cli::ctl::What::Hash => {}
        lyncpin::cli::ctl::What::Recover(field0) => { let _: (_,) = (field0,); }
    } }
    fn traits(it: lyncpin::cli::ctl::What) -> impl FromArgMatches + Subcommand + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::dial_plan as _;
const _: () = {
    fn variants(it: DialPlanCommand) { match it {
        DialPlanCommand::Test(field0) => { let _: (Test,) = (field0,); }
    } }
    fn run(it: &DialPlanCommand, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { DialPlanCommand::run(it, out, err) }
    fn traits(it: DialPlanCommand) -> impl FromArgMatches + Subcommand + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Test) { let Test { numbers, config, link } = it; let _: (Vec<String>, Option<PathBuf>, Option<String>) = (numbers, config, link); }
    fn traits(it: Test) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::exit_watch as _;
const _: () = {
    fn fields(it: ExitWatch) { let ExitWatch { pid } = it; let _: (u32,) = (pid,); }
    fn run(it: &ExitWatch) -> std::io::Result<ExitCode> { ExitWatch::run(it) }
    fn traits(it: ExitWatch) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn start(pair: ClusterNode) { lyncpin::cli::exit_watch::start(pair) } };
use lyncpin::cli::lab as _;
const _: () = {
    fn fields(it: BalancerPart) { let BalancerPart { listen, nodes, first_that_is_well } = it; let _: (SocketAddr, Vec<SocketAddr>, bool) = (listen, nodes, first_that_is_well); }
    fn traits(it: BalancerPart) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cli::lab::Directory) { let lyncpin::cli::lab::Directory { count, first_extension, domain, number_prefix } = it; let _: (u32, u32, String, String) = (count, first_extension, domain, number_prefix); }
    fn run(it: &lyncpin::cli::lab::Directory, out: &mut impl Write) -> std::io::Result<ExitCode> { lyncpin::cli::lab::Directory::run(it, out) }
    fn traits(it: lyncpin::cli::lab::Directory) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cli::lab::Lab) { match it {
        lyncpin::cli::lab::Lab::Pbx(field0) => { let _: (lyncpin::cli::lab::Pbx,) = (field0,); }
        lyncpin::cli::lab::Lab::Pool(field0) => { let _: (PoolPart,) = (field0,); }
        lyncpin::cli::lab::Lab::Balancer(field0) => { let _: (BalancerPart,) = (field0,); }
        lyncpin::cli::lab::Lab::Users(field0) => { let _: (Box<UsersOptions>,) = (field0,); }
        lyncpin::cli::lab::Lab::LoadGenerator(field0) => { let _: (LoadGeneratorOptions,) = (field0,); }
        lyncpin::cli::lab::Lab::Directory(field0) => { let _: (lyncpin::cli::lab::Directory,) = (field0,); }
    } }
    fn run(it: &lyncpin::cli::lab::Lab, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { lyncpin::cli::lab::Lab::run(it, out, err) }
    fn traits(it: lyncpin::cli::lab::Lab) -> impl FromArgMatches + Subcommand + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cli::lab::Pbx) { let lyncpin::cli::lab::Pbx { listen, icws, control, first_extension, phones, without_sessions } = it; let _: (Vec<SocketAddr>, Vec<SocketAddr>, SocketAddr, u32, u32, bool) = (listen, icws, control, first_extension, phones, without_sessions); }
    fn traits(it: lyncpin::cli::lab::Pbx) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PoolPart) { let PoolPart { listen, domain, contacts } = it; let _: (Vec<SocketAddr>, String, Vec<String>) = (listen, domain, contacts); }
    fn traits(it: PoolPart) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn parse() -> Cli { lyncpin::cli::parse() } };
const _: () = { fn run(cli: Cli) -> std::io::Result<ExitCode> { lyncpin::cli::run(cli) } };
use lyncpin::cli::serve as _;
const _: () = {
    fn fields(it: Prepared) { let Prepared { config, directory, problems } = it; let _: (Config, Arc<DirectoryWatch>, Vec<Problem>) = (config, directory, problems); }
    fn traits(it: Prepared) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Serve) { let Serve { config, threads } = it; let _: (Option<PathBuf>, Option<usize>) = (config, threads); }
    fn run(it: &Serve, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { Serve::run(it, out, err) }
    fn prepare(it: &Serve) -> Result<Prepared, lyncpin::cli::check_config::Report> { Serve::prepare(it) }
    fn traits(it: Serve) -> impl Args + FromArgMatches + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::up as _;
const _: () = {
    fn variants(it: lyncpin::cli::up::Fault) { match it {
        lyncpin::cli::up::Fault::Kill => {}
        lyncpin::cli::up::Fault::Freeze => {}
        lyncpin::cli::up::Fault::RestartBoth => {}
        lyncpin::cli::up::Fault::Switchover => {}
        lyncpin::cli::up::Fault::Links => {}
    } }
    fn traits(it: lyncpin::cli::up::Fault) -> impl ValueEnum + Serialize + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Up) { let Up { dir, users, front_ends, calls, pace, drill, fault, kills, icws, presence, trunk, json, page_port, own, .. } = it; let _: (Option<PathBuf>, u32, u32, Option<u32>, String, bool, lyncpin::cli::up::Fault, Option<u32>, bool, bool, bool, bool, Option<u16>, _) = (dir, users, front_ends, calls, pace, drill, fault, kills, icws, presence, trunk, json, page_port, own); }
    fn run(it: &Up, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { Up::run(it, out, err) }
    fn traits(it: Up) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::users as _;
const _: () = {
    fn fields(it: Add) { let Add { user, line, device, name, department, partition, system, unlicensed } = it; let _: (String, String, String, String, String, Option<String>, Option<String>, bool) = (user, line, device, name, department, partition, system, unlicensed); }
    fn traits(it: Add) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cli::users::Users) { let lyncpin::cli::users::Users { node, json, what } = it; let _: (_, bool, lyncpin::cli::users::What) = (node, json, what); }
    fn run(it: &lyncpin::cli::users::Users, out: &mut impl Write, err: &mut impl Write) -> std::io::Result<ExitCode> { lyncpin::cli::users::Users::run(it, out, err) }
    fn traits(it: lyncpin::cli::users::Users) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cli::users::What) { match it {
        lyncpin::cli::users::What::List { like, max, csv } => { let _: (Option<String>, usize, bool) = (like, max, csv); }
        lyncpin::cli::users::What::Add(field0) => { let _: (Add,) = (field0,); }
        lyncpin::cli::users::What::Remove { who } => { let _: (String,) = (who,); }
        lyncpin::cli::users::What::Import { file, dry_run, replace, accept_loss, sheet, columns } => { let _: (PathBuf, bool, bool, bool, Option<String>, Option<String>) = (file, dry_run, replace, accept_loss, sheet, columns); }
        lyncpin::cli::users::What::AcceptLoss => {}
        lyncpin::cli::users::What::ReadWorkbook { memory_mb, sheet } => { let _: (u64, Option<String>) = (memory_mb, sheet); }
    } }
    fn traits(it: lyncpin::cli::users::What) -> impl FromArgMatches + Subcommand + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cli::witness as _;
const _: () = {
    fn fields(it: Witness) { let Witness { config } = it; let _: (PathBuf,) = (config,); }
    fn run(it: &Witness, err: &mut impl Write) -> std::io::Result<ExitCode> { Witness::run(it, err) }
    fn traits(it: Witness) -> impl Args + FromArgMatches + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::client as _;
const _: () = {
    fn fields(it: lyncpin::client::Call) { let lyncpin::client::Call { id, local, is_outgoing, calling, called, parties, failed, events, .. } = it; let _: (String, LocalState, bool, DeviceRef, DeviceRef, Vec<lyncpin::client::Party>, Option<String>, Vec<&'static str>) = (id, local, is_outgoing, calling, called, parties, failed, events); }
    fn phase(it: &lyncpin::client::Call) -> lyncpin::client::Phase { lyncpin::client::Call::phase(it) }
    fn traits(it: lyncpin::client::Call) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::client::CallView) { let lyncpin::client::CallView { forwarding, do_not_disturb, message_waiting, is_in_service, is_monitored, .. } = it; let _: (Option<(String, Option<String>)>, bool, bool, bool, bool) = (forwarding, do_not_disturb, message_waiting, is_in_service, is_monitored); }
    fn new(line: impl Into<Arc<str>>) -> lyncpin::client::CallView { lyncpin::client::CallView::new(line) }
    fn calls<'this>(it: &'this lyncpin::client::CallView) -> &'this [lyncpin::client::Call] { lyncpin::client::CallView::calls(it) }
    fn call<'this>(it: &'this lyncpin::client::CallView, id: &str) -> Option<&'this lyncpin::client::Call> { lyncpin::client::CallView::call(it, id) }
    fn in_phase(it: &lyncpin::client::CallView, phase: lyncpin::client::Phase) -> Option<String> { lyncpin::client::CallView::in_phase(it, phase) }
    fn phase(it: &lyncpin::client::CallView, id: &str) -> Option<lyncpin::client::Phase> { lyncpin::client::CallView::phase(it, id) }
    fn has_ended(it: &lyncpin::client::CallView, id: &str) -> bool { lyncpin::client::CallView::has_ended(it, id) }
    fn missed<'this>(it: &'this lyncpin::client::CallView) -> impl Iterator<Item = &'this Missed> { lyncpin::client::CallView::missed(it) }
    fn apply(it: &mut lyncpin::client::CallView, event: &lyncpin::csta::Event) -> Vec<Surprise> { lyncpin::client::CallView::apply(it, event) }
    fn traits(it: lyncpin::client::CallView) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ConnectError) { match it {
        ConnectError::TooMany => {}
        ConnectError::Io(field0) => { let _: (Error,) = (field0,); }
    } }
    fn traits(it: ConnectError) -> impl From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin::client::Direction) { match it {
        lyncpin::client::Direction::Out => {}
        lyncpin::client::Direction::In => {}
    } }
    fn traits(it: lyncpin::client::Direction) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::client::Entry) { let lyncpin::client::Entry { user, what } = it; let _: (Arc<str>, lyncpin::client::What) = (user, what); }
    fn traits(it: lyncpin::client::Entry) -> impl Serialize + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: EventAnswer) { match it {
        EventAnswer::Ok => {}
        EventAnswer::Silent => {}
        EventAnswer::Refused { status, recovery_action } => { let _: (u16, Option<String>) = (status, recovery_action); }
    } }
    fn traits(it: EventAnswer) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::client::FLOWS_MAX }; } };
const _: () = {
    fn variants(it: lyncpin::client::FlowEnd) { match it {
        lyncpin::client::FlowEnd::ClosedByGateway => {}
        lyncpin::client::FlowEnd::ClosedHere => {}
        lyncpin::client::FlowEnd::Broken(field0) => { let _: (Error,) = (field0,); }
        lyncpin::client::FlowEnd::NotSip(field0) => { let _: (lyncpin::sip::stream::FrameError,) = (field0,); }
    } }
    fn traits(it: lyncpin::client::FlowEnd) -> impl From<lyncpin::sip::stream::FrameError> + From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::client::FlowId) { let lyncpin::client::FlowId(field0) = it; let _: (u64,) = (field0,); }
    fn traits(it: lyncpin::client::FlowId) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(options: FrontEndOptions) -> FrontEnd { FrontEnd::new(options) }
    fn user(it: &FrontEnd, options: UserOptions) -> RccUser { FrontEnd::user(it, options) }
    fn attach<S>(it: &FrontEnd, stream: S) -> Result<lyncpin::client::FlowId, ConnectError> where S: AsyncRead + AsyncWrite + Send + Unpin + 'static { FrontEnd::attach::<S>(it, stream) }
    fn listen(it: &FrontEnd, listener: TcpListener) { FrontEnd::listen(it, listener) }
    fn accept<S>(it: &FrontEnd, stream: S) where S: AsyncRead + AsyncWrite + Send + Unpin + 'static { FrontEnd::accept::<S>(it, stream) }
    async fn connect(it: &FrontEnd, address: impl ToSocketAddrs) -> Result<lyncpin::client::FlowId, ConnectError> { FrontEnd::connect(it, address).await }
    fn keep_connected(it: &FrontEnd, addresses: Vec<String>, count: usize) { FrontEnd::keep_connected(it, addresses, count) }
    fn close(it: &FrontEnd, flow: lyncpin::client::FlowId) { FrontEnd::close(it, flow) }
    fn flows(it: &FrontEnd) -> Vec<lyncpin::client::FlowId> { FrontEnd::flows(it) }
    fn strays(it: &FrontEnd) -> u64 { FrontEnd::strays(it) }
    fn malformed(it: &FrontEnd) -> u64 { FrontEnd::malformed(it) }
    fn flows_lost(it: &FrontEnd) -> u64 { FrontEnd::flows_lost(it) }
    fn trouble(it: &FrontEnd) -> Option<String> { FrontEnd::trouble(it) }
    fn traits(it: FrontEnd) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: FrontEndOptions) { let FrontEndOptions { transport, via, record_route, negotiates, spread, repeats_on_flow_loss, queue_max, limits, secure, history, tap, id_seed } = it; let _: (&'static str, Option<String>, Arc<[String]>, bool, Spread, bool, usize, lyncpin::sip::stream::Limits, Option<Secure>, Option<Arc<dyn lyncpin::client::History>>, Option<Arc<dyn lyncpin::client::Tap>>, Option<u64>) = (transport, via, record_route, negotiates, spread, repeats_on_flow_loss, queue_max, limits, secure, history, tap, id_seed); }
    fn direct() -> FrontEndOptions { FrontEndOptions::direct() }
    fn listening(address: SocketAddr) -> FrontEndOptions { FrontEndOptions::listening(address) }
    fn front_end(host: &str) -> FrontEndOptions { FrontEndOptions::front_end(host) }
    fn over(it: FrontEndOptions, secure: Option<Secure>) -> FrontEndOptions { FrontEndOptions::over(it, secure) }
    fn traits(it: FrontEndOptions) -> impl Clone + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: lyncpin::client::History { it }
    fn as_object<This>(it: &This) -> &dyn lyncpin::client::History where This: lyncpin::client::History { it }
    fn note<This>(it: &This, entry: lyncpin::client::Entry) where This: lyncpin::client::History { <This as lyncpin::client::History>::note(it, entry) }
    struct Least<Own>(Own);
    impl<Own> lyncpin::client::History for Least<Own> where Self: Send + Sync {
        fn note(self: &Self, _: lyncpin::client::Entry) { any() }
    }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + AsyncRead + AsyncWrite + Send + Unpin where This: Io { it }
    fn as_object<This>(it: &This) -> &dyn Io where This: Io { it }
    fn traits<S>(it: S) -> impl Io where S: AsyncRead + AsyncWrite + Send + Unpin { it }
};
const _: () = {
    fn fields(it: Missed) { let Missed { id, calling } = it; let _: (Box<str>, DeviceRef) = (id, calling); }
    fn traits(it: Missed) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Operation) { let Operation { op, target, cseq, start_us, end_us, result, call } = it; let _: (&'static str, Option<String>, u32, u64, u64, OperationResult, Option<String>) = (op, target, cseq, start_us, end_us, result, call); }
    fn traits(it: Operation) -> impl Serialize + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: OperationResult) { match it {
        OperationResult::Ok => {}
        OperationResult::Failed(field0) => { let _: (String,) = (field0,); }
        OperationResult::Unknown(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits(it: OperationResult) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::client::Party) { let lyncpin::client::Party { device, state } = it; let _: (String, LocalState) = (device, state); }
    fn traits(it: lyncpin::client::Party) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::client::Phase) { match it {
        lyncpin::client::Phase::Initiated => {}
        lyncpin::client::Phase::Dialling => {}
        lyncpin::client::Phase::Ringing => {}
        lyncpin::client::Phase::Alerting => {}
        lyncpin::client::Phase::Queued => {}
        lyncpin::client::Phase::Talking => {}
        lyncpin::client::Phase::Held => {}
        lyncpin::client::Phase::Failed => {}
        lyncpin::client::Phase::Alone => {}
    } }
    fn traits(it: lyncpin::client::Phase) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Product) { match it {
        Product::Lcs2005 => {}
        Product::Ocs2007 => {}
        Product::Ocs2007R2 => {}
        Product::Lync2010 => {}
        Product::Lync2013 => {}
        Product::Sfb2015 => {}
    } }
    fn ALL() { let _: [Product; 6] = const { Product::ALL }; }
    fn user_agent(it: Product) -> &'static str { Product::user_agent(it) }
    fn refresh_method(it: Product) -> RefreshMethod { Product::refresh_method(it) }
    fn refresh_s(it: Product) -> u32 { Product::refresh_s(it) }
    fn repairs_route(it: Product) -> bool { Product::repairs_route(it) }
    fn contact(it: Product, user: &str, epid: &str, client_host: &str) -> String { Product::contact(it, user, epid, client_host) }
    fn traits<'de>(it: Product) -> impl ValueEnum + Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn make_call(it: &RccUser, to: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::make_call(it, to)).await }
    async fn answer(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::answer(it, call)).await }
    async fn hang_up(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::hang_up(it, call)).await }
    async fn clear_call(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::clear_call(it, call)).await }
    async fn hold(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::hold(it, call)).await }
    async fn retrieve(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::retrieve(it, call)).await }
    async fn alternate(it: &RccUser, held: &str, active: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::alternate(it, held, active)).await }
    async fn reconnect(it: &RccUser, active: &str, held: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::reconnect(it, active, held)).await }
    async fn consult(it: &RccUser, call: &str, to: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::consult(it, call, to)).await }
    async fn transfer(it: &RccUser, held: &str, active: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::transfer(it, held, active)).await }
    async fn blind_transfer(it: &RccUser, call: &str, to: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::blind_transfer(it, call, to)).await }
    async fn deflect(it: &RccUser, call: &str, to: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::deflect(it, call, to)).await }
    async fn conference(it: &RccUser, held: &str, active: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::conference(it, held, active)).await }
    async fn join(it: &RccUser, call: &str, device: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::join(it, call, device)).await }
    async fn send_digits(it: &RccUser, call: &str, characters: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::send_digits(it, call, characters)).await }
    async fn forward(it: &RccUser, to: Option<&str>) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::forward(it, to)).await }
    async fn forwarding(it: &RccUser) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::forwarding(it)).await }
    async fn set_do_not_disturb(it: &RccUser, on: bool) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::set_do_not_disturb(it, on)).await }
    async fn do_not_disturb(it: &RccUser) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::do_not_disturb(it)).await }
    async fn snapshot_device(it: &RccUser) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::snapshot_device(it)).await }
    async fn snapshot_call(it: &RccUser, call: &str) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::snapshot_call(it, call)).await }
    async fn set_message_waiting(it: &RccUser, on: bool) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::set_message_waiting(it, on)).await }
    async fn message_waiting(it: &RccUser) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::message_waiting(it)).await }
    async fn sign_in(it: &RccUser) -> Result<SignedIn, SignInError> { spawnable(RccUser::sign_in(it)).await }
    async fn refresh(it: &RccUser) -> Result<Refreshed, Unanswered> { spawnable(RccUser::refresh(it)).await }
    async fn update_route(it: &RccUser, record_route: Arc<[String]>) -> Result<Refreshed, Unanswered> { spawnable(RccUser::update_route(it, record_route)).await }
    fn refresh_in(it: &RccUser) -> Option<Duration> { RccUser::refresh_in(it) }
    async fn options(it: &RccUser) -> Result<Duration, Unanswered> { spawnable(RccUser::options(it)).await }
    async fn sign_out(it: &RccUser) -> Result<Duration, Unanswered> { spawnable(RccUser::sign_out(it)).await }
    async fn invoke(it: &RccUser, service: lyncpin::csta::Service) -> Result<lyncpin::client::Reply, Unanswered> { spawnable(RccUser::invoke(it, service)).await }
    async fn until<T>(it: &RccUser, within: Duration, inspect: impl FnMut(&lyncpin::client::CallView) -> Option<T>) -> Option<T> { RccUser::until::<T>(it, within, inspect).await }
    fn view(it: &RccUser) -> lyncpin::client::CallView { RccUser::view(it) }
    fn with_view<T>(it: &RccUser, inspect: impl FnOnce(&lyncpin::client::CallView) -> T) -> T { RccUser::with_view::<T>(it, inspect) }
    fn violations(it: &RccUser) -> Vec<Violation> { RccUser::violations(it) }
    fn violations_lost(it: &RccUser) -> u64 { RccUser::violations_lost(it) }
    fn events(it: &RccUser) -> u64 { RccUser::events(it) }
    fn keepalives(it: &RccUser) -> u64 { RccUser::keepalives(it) }
    fn name<'this>(it: &'this RccUser) -> &'this str { RccUser::name(it) }
    fn line(it: &RccUser) -> String { RccUser::line(it) }
    fn call_id(it: &RccUser) -> Arc<str> { RccUser::call_id(it) }
    fn remote_tag(it: &RccUser) -> Option<String> { RccUser::remote_tag(it) }
    fn xref(it: &RccUser) -> Option<String> { RccUser::xref(it) }
    fn is_signed_in(it: &RccUser) -> bool { RccUser::is_signed_in(it) }
    fn use_flow(it: &RccUser, flow: lyncpin::client::FlowId) { RccUser::use_flow(it, flow) }
    fn answer_events(it: &RccUser, answer: EventAnswer) { RccUser::answer_events(it, answer) }
    fn traits(it: RccUser) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(entries_max: usize) -> Arc<RecentHistory> { RecentHistory::new(entries_max) }
    fn entries(it: &RecentHistory) -> Vec<lyncpin::client::Entry> { RecentHistory::entries(it) }
    fn lost(it: &RecentHistory) -> u64 { RecentHistory::lost(it) }
    fn traits(it: RecentHistory) -> impl lyncpin::client::History + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn variants(it: RefreshMethod) { match it {
        RefreshMethod::ReInvite => {}
        RefreshMethod::Update => {}
    } }
    fn traits(it: RefreshMethod) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Refreshed) { let Refreshed { took, system_status } = it; let _: (Duration, Option<String>) = (took, system_status); }
    fn traits(it: Refreshed) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::client::Reply) { let lyncpin::client::Reply { outcome, took, cseq } = it; let _: (Outcome, Duration, u32) = (outcome, took, cseq); }
    fn refusal<'this>(it: &'this lyncpin::client::Reply) -> Option<&'this Failure> { lyncpin::client::Reply::refusal(it) }
    fn is_done(it: &lyncpin::client::Reply) -> bool { lyncpin::client::Reply::is_done(it) }
    fn call<'this>(it: &'this lyncpin::client::Reply) -> Option<&'this ConnectionId> { lyncpin::client::Reply::call(it) }
    fn traits(it: lyncpin::client::Reply) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Secure) { let _: Arc<dyn Fn(TcpStream) -> BoxFuture<'static, std::io::Result<Box<dyn Io>>> + Send + Sync> = it; } };
const _: () = {
    fn variants(it: SignInError) { match it {
        SignInError::Invite(field0) => { let _: (Unanswered,) = (field0,); }
        SignInError::NotNormal { system_status } => { let _: (String,) = (system_status,); }
        SignInError::Service { service, why } => { let _: (&'static str, Unanswered) = (service, why); }
        SignInError::Refused { service, failure } => { let _: (&'static str, Failure) = (service, failure); }
    } }
    fn traits(it: SignInError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SignedIn) { let SignedIn { took, features, xref } = it; let _: (Duration, Features, String) = (took, features, xref); }
    fn traits(it: SignedIn) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Spread) { match it {
        Spread::ByUser => {}
        Spread::ByMessage => {}
    } }
    fn traits(it: Spread) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(entries_max: usize) -> (Arc<StreamedHistory>, tokio::sync::mpsc::Receiver<lyncpin::client::Entry>) { StreamedHistory::new(entries_max) }
    fn lost(it: &StreamedHistory) -> u64 { StreamedHistory::lost(it) }
    fn traits(it: StreamedHistory) -> impl lyncpin::client::History + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Surprise) { match it {
        Surprise::AfterEnd { call, event } => { let _: (String, &'static str) = (call, event); }
        Surprise::UnknownCall { call, event } => { let _: (String, &'static str) = (call, event); }
        Surprise::OutOfOrder { call, event, after } => { let _: (String, &'static str, &'static str) = (call, event, after); }
        Surprise::Repeated { call, event } => { let _: (String, &'static str) = (call, event); }
        Surprise::NoCallId { event } => { let _: (&'static str,) = (event,); }
    } }
    fn traits(it: Surprise) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: lyncpin::client::Tap { it }
    fn as_object<This>(it: &This) -> &dyn lyncpin::client::Tap where This: lyncpin::client::Tap { it }
    fn saw<This>(it: &This, direction: lyncpin::client::Direction, flow: lyncpin::client::FlowId, message: &lyncpin::sip::Message) where This: lyncpin::client::Tap { <This as lyncpin::client::Tap>::saw(it, direction, flow, message) }
    struct Least<Own>(Own);
    impl<Own> lyncpin::client::Tap for Least<Own> where Self: Send + Sync {
        fn saw(self: &Self, _: lyncpin::client::Direction, _: lyncpin::client::FlowId, _: &lyncpin::sip::Message) { any() }
    }
};
const _: () = {
    fn variants(it: Unanswered) { match it {
        Unanswered::Sip { status, reason, retry_after_s, is_repeat } => { let _: (u16, String, Option<u32>, bool) = (status, reason, retry_after_s, is_repeat); }
        Unanswered::BadBody => {}
        Unanswered::TimedOut => {}
        Unanswered::FlowLost => {}
        Unanswered::NotSent => {}
        Unanswered::Busy => {}
    } }
    fn is_for_now(it: &Unanswered) -> bool { Unanswered::is_for_now(it) }
    fn is_definite(it: &Unanswered) -> bool { Unanswered::is_definite(it) }
    fn traits(it: Unanswered) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: UserOptions) { let UserOptions { user, line, server, epid, product, user_agent, record_route, client_host, has_via_branch, session_expires_s, answers_events, answer_timeout } = it; let _: (String, String, String, String, Product, Option<String>, Option<Arc<[String]>>, String, bool, Option<u32>, EventAnswer, Duration) = (user, line, server, epid, product, user_agent, record_route, client_host, has_via_branch, session_expires_s, answers_events, answer_timeout); }
    fn new(user: impl Into<String>, line: impl Into<String>, server: impl Into<String>) -> UserOptions { UserOptions::new(user, line, server) }
    fn traits(it: UserOptions) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::client::VIOLATIONS_MAX }; } };
const _: () = {
    fn variants(it: Violation) { match it {
        Violation::CSeqGap { expected, got } => { let _: (u32, u32) = (expected, got); }
        Violation::CSeqRepeated { cseq } => { let _: (u32,) = (cseq,); }
        Violation::CSeqReused { cseq } => { let _: (u32,) = (cseq,); }
        Violation::CSeqBackwards { last, got } => { let _: (u32, u32) = (last, got); }
        Violation::RemoteTagChanged { expected, got } => { let _: (String, String) = (expected, got); }
        Violation::LocalTagChanged { expected, got } => { let _: (String, String) = (expected, got); }
        Violation::ViaNotEchoed { cseq } => { let _: (u32,) = (cseq,); }
        Violation::RecordRouteNotCopied { cseq } => { let _: (u32,) = (cseq,); }
        Violation::WrongRoute { cseq, got } => { let _: (u32, Vec<String>) = (cseq, got); }
        Violation::WrongRequestUri { got } => { let _: (String,) = (got,); }
        Violation::ContactMissing { cseq } => { let _: (u32,) = (cseq,); }
        Violation::SessionTimerMissing { cseq } => { let _: (u32,) = (cseq,); }
        Violation::UpdateNotAllowed { cseq } => { let _: (u32,) = (cseq,); }
        Violation::UnreadableBody { cseq } => { let _: (u32,) = (cseq,); }
        Violation::WrongOutcome { service, outcome } => { let _: (&'static str, &'static str) = (service, outcome); }
        Violation::WrongXref { expected, got } => { let _: (Option<String>, String) = (expected, got); }
        Violation::WrongDevice { expected, got } => { let _: (String, String) = (expected, got); }
        Violation::LineRespelled { expected, got } => { let _: (String, String) = (expected, got); }
        Violation::WrongCallId { expected, got } => { let _: (String, String) = (expected, got); }
        Violation::EventBeforeOutcome { call } => { let _: (String,) = (call,); }
        Violation::Call(field0) => { let _: (Surprise,) = (field0,); }
        Violation::UnaskedResponse { cseq, status } => { let _: (u32, u16) = (cseq, status); }
        Violation::AnswerRepeated { cseq, status } => { let _: (u32, u16) = (cseq, status); }
        Violation::AnswersDiffer { cseq } => { let _: (u32,) = (cseq,); }
        Violation::DialogDenied { method, status } => { let _: (String, u16) = (method, status); }
        Violation::ByeReceived => {}
    } }
    fn is_explained_by_takeover(it: &Violation) -> bool { Violation::is_explained_by_takeover(it) }
    fn name(it: &Violation) -> &'static str { Violation::name(it) }
    fn traits(it: Violation) -> impl Serialize + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::client::What) { match it {
        lyncpin::client::What::Operation(field0) => { let _: (Operation,) = (field0,); }
        lyncpin::client::What::Event { at_us, cseq, event, call, xref } => { let _: (u64, u32, &'static str, String, String) = (at_us, cseq, event, call, xref); }
        lyncpin::client::What::Violation { at_us, violation } => { let _: (u64, Violation) = (at_us, violation); }
    } }
    fn traits(it: lyncpin::client::What) -> impl Serialize + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn is_for_now(response: &lyncpin::sip::Message) -> bool { lyncpin::client::is_for_now(response) } };
use lyncpin::clock as _;
const _: () = {
    fn start() -> Clock { Clock::start() }
    fn starting_at(now: Moment) -> Clock { Clock::starting_at(now) }
    fn now(it: &Clock) -> Moment { Clock::now(it) }
    fn traits(it: Clock) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn now_ms() -> u64 { lyncpin::clock::now_ms() }
    fn now_ms_2() -> u64 { lyncpin::history::now_ms() }
};
const _: () = { fn utc(at_ms: u64) -> String { lyncpin::clock::utc(at_ms) } };
use lyncpin::config as _;
const _: () = {
    fn fields(it: lyncpin::config::ActiveDirectory) { let lyncpin::config::ActiveDirectory { servers, user, password_file, password_env, authorities, password_without_tls, base, filter, line_server, lync, line, device, system, licensed_group, licensed_attribute, viewer_group, operator_group, administrator_group, sign_in_grace_s, all_people, attribute_file, poll_s } = it; let _: (Option<Vec<LdapAddress>>, Option<String>, Option<PathBuf>, Option<String>, Option<PathBuf>, bool, Option<String>, Option<String>, Option<String>, bool, Option<String>, String, Option<String>, Option<String>, Option<String>, Option<String>, Option<String>, Option<String>, u32, bool, Option<PathBuf>, u32) = (servers, user, password_file, password_env, authorities, password_without_tls, base, filter, line_server, lync, line, device, system, licensed_group, licensed_attribute, viewer_group, operator_group, administrator_group, sign_in_grace_s, all_people, attribute_file, poll_s); }
    fn is_used(it: &lyncpin::config::ActiveDirectory) -> bool { lyncpin::config::ActiveDirectory::is_used(it) }
    fn servers<'this>(it: &'this lyncpin::config::ActiveDirectory) -> &'this [LdapAddress] { lyncpin::config::ActiveDirectory::servers(it) }
    fn password(it: &lyncpin::config::ActiveDirectory) -> Option<SecretSource> { lyncpin::config::ActiveDirectory::password(it) }
    fn traits(it: lyncpin::config::ActiveDirectory) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Admin) { let Admin { listen, trusted_peers, secret_file, secret_env, cert, key, connections_max } = it; let _: (Vec<ListenAddress>, Vec<lyncpin::config::Network>, Option<PathBuf>, Option<String>, Option<PathBuf>, Option<PathBuf>, usize) = (listen, trusted_peers, secret_file, secret_env, cert, key, connections_max); }
    fn secret(it: &Admin) -> Option<SecretSource> { Admin::secret(it) }
    fn traits(it: Admin) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ApplicationSession) { match it {
        ApplicationSession::Auto => {}
        ApplicationSession::None => {}
    } }
    fn keyword(it: ApplicationSession) -> &'static str { ApplicationSession::keyword(it) }
    fn traits(it: ApplicationSession) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: AstDb) { let AstDb { always, busy, no_answer, do_not_disturb } = it; let _: (String, String, String, String) = (always, busy, no_answer, do_not_disturb); }
    fn freepbx() -> AstDb { AstDb::freepbx() }
    fn FORMS() { let _: &'static str = const { AstDb::FORMS }; }
    fn traits(it: AstDb) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: Backup) { let Backup { folder, files_max, hour_utc } = it; let _: (Option<PathBuf>, usize, u32) = (folder, files_max, hour_utc); }
    fn traits(it: Backup) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::config::CONFIG_BYTES_MAX }; } };
const _: () = {
    fn variants(it: CallRecords) { match it {
        CallRecords::Off => {}
        CallRecords::Masked => {}
        CallRecords::Full => {}
    } }
    fn keyword(it: CallRecords) -> &'static str { CallRecords::keyword(it) }
    fn traits(it: CallRecords) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Calls) { let lyncpin::config::Calls { watch, watch_contact_centre, list, days_max } = it; let _: (bool, bool, Option<CallRecords>, u32) = (watch, watch_contact_centre, list, days_max); }
    fn traits(it: lyncpin::config::Calls) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Checked) { let Checked { config, problems, lines } = it; let _: (Config, Vec<Problem>, Lines) = (config, problems, lines); }
    fn has_faults(it: &Checked) -> bool { Checked::has_faults(it) }
    fn traits(it: Checked) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Cluster) { let Cluster { name, pace, without_quorum, accept_manual_failover, voter, tls } = it; let _: (String, Pace, WithoutQuorum, bool, Vec<lyncpin::config::Voter>, ClusterTls) = (name, pace, without_quorum, accept_manual_failover, voter, tls); }
    fn voter_name(id: u32) -> String { Cluster::voter_name(id) }
    fn traits(it: Cluster) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ClusterTls) { let ClusterTls { cert, key, ca } = it; let _: (Option<PathBuf>, Option<PathBuf>, Option<PathBuf>) = (cert, key, ca); }
    fn traits(it: ClusterTls) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Config) { let Config { node, cluster, pair_address, sip, cti, dial_plan, users, user, active_directory, profile, admin, phone_page, sign_on, calls, presence, teams, trunk, webhooks, web_services, log, trace, history, mail, backup, lab } = it; let _: (lyncpin::config::Node, Cluster, _, Sip, Vec<Cti>, lyncpin::config::DialPlan, lyncpin::config::Users, Vec<UserEntry>, lyncpin::config::ActiveDirectory, Vec<lyncpin::config::Profile>, Admin, PhonePage, _, lyncpin::config::Calls, Presence, Teams, lyncpin::config::Trunk, _, _, lyncpin::config::Log, Trace, lyncpin::config::History, Mail, Backup, lyncpin::config::Lab) = (node, cluster, pair_address, sip, cti, dial_plan, users, user, active_directory, profile, admin, phone_page, sign_on, calls, presence, teams, trunk, webhooks, web_services, log, trace, history, mail, backup, lab); }
    fn embedded() -> Config { Config::embedded() }
    fn is_witness(it: &Config) -> bool { Config::is_witness(it) }
    fn profile_for(it: &Config, user_agent: &str) -> lyncpin::config::Profile { Config::profile_for(it, user_agent) }
    fn rebase(it: &mut Config, folder: &Path) { Config::rebase(it, folder) }
    fn system_of(it: &Config, link: &Cti) -> Option<String> { Config::system_of(it, link) }
    fn system_of_link(it: &Config, name: &str) -> Option<String> { Config::system_of_link(it, name) }
    fn system_named(it: &Config, written: Option<&str>) -> Option<String> { Config::system_named(it, written) }
    fn traits(it: Config) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Cti) { let Cti { name, address, system, user, switch_name, password_file, password_env, accounts_file, tls_ca, tls_name, tls_cert, tls_key, tls_legacy, heartbeat_s, heartbeat_misses_max, connect_timeout_ms, request_timeout_ms, backoff_min_ms, backoff_max_ms, leave_after_s, outstanding_max, recovery_window, standby_monitors, application_session, session_duration_s, cleanup_delay_s, dial_context, dial_channel, talk_events, astdb, forward_outside, desk_phones, side_effects, read_names, pickup_code, mailbox_code, own_mailbox_number, park_number, queues, queue_log_in_code, queue_pause_code } = it; let _: (String, CtiAddress, Option<String>, Option<String>, Option<String>, Option<PathBuf>, Option<String>, Option<PathBuf>, Option<PathBuf>, Option<Host>, Option<PathBuf>, Option<PathBuf>, bool, u32, u32, u64, u64, u64, u64, u32, usize, usize, bool, ApplicationSession, u32, u32, String, DialChannel, TalkEvents, AstDb, Vec<String>, Vec<String>, Vec<SideEffect>, bool, Option<String>, Option<String>, Option<String>, Option<String>, Vec<String>, Option<String>, Option<String>) = (name, address, system, user, switch_name, password_file, password_env, accounts_file, tls_ca, tls_name, tls_cert, tls_key, tls_legacy, heartbeat_s, heartbeat_misses_max, connect_timeout_ms, request_timeout_ms, backoff_min_ms, backoff_max_ms, leave_after_s, outstanding_max, recovery_window, standby_monitors, application_session, session_duration_s, cleanup_delay_s, dial_context, dial_channel, talk_events, astdb, forward_outside, desk_phones, side_effects, read_names, pickup_code, mailbox_code, own_mailbox_number, park_number, queues, queue_log_in_code, queue_pause_code); }
    fn user<'this>(it: &'this Cti) -> Option<&'this str> { Cti::user(it) }
    fn address_shown(it: &Cti) -> String { Cti::address_shown(it) }
    fn password(it: &Cti) -> Option<SecretSource> { Cti::password(it) }
    fn lab() -> Cti { Cti::lab() }
    fn traits(it: Cti) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: CtiAddress) { let CtiAddress { system, secure, user, host, port, socket } = it; let _: (PhoneSystem, bool, Option<String>, String, u16, Option<PathBuf>) = (system, secure, user, host, port, socket); }
    fn other_path(it: lyncpin::cti::CtiAddress) -> CtiAddress { it }
    fn other_path_2(it: lyncpin::cti::Address) -> CtiAddress { it }
    fn other_path_3(it: lyncpin::cti::address::Address) -> CtiAddress { it }
    fn is_loopback(it: &CtiAddress) -> bool { CtiAddress::is_loopback(it) }
    fn has_partitions(it: &CtiAddress) -> bool { CtiAddress::has_partitions(it) }
    fn traits(it: CtiAddress) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::config::DIAL_RULES_MAX }; } };
const _: () = {
    fn variants(it: DialChannel) { match it {
        DialChannel::Auto => {}
        DialChannel::Local => {}
        DialChannel::Phone => {}
    } }
    fn keyword(it: DialChannel) -> &'static str { DialChannel::keyword(it) }
    fn traits(it: DialChannel) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::DialPlan) { let lyncpin::config::DialPlan { country_code, area_code, short_local_calls, outside_line, callers_have_outside_line, national_prefix, international_prefix, company_number, extension_digits, address_book_rules, rule } = it; let _: (Option<String>, Option<String>, bool, Option<String>, bool, Option<String>, Option<String>, Option<String>, usize, Option<PathBuf>, Vec<DialRule>) = (country_code, area_code, short_local_calls, outside_line, callers_have_outside_line, national_prefix, international_prefix, company_number, extension_digits, address_book_rules, rule); }
    fn traits(it: lyncpin::config::DialPlan) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DialRule) { let DialRule { direction, link, pattern, translation } = it; let _: (lyncpin::config::Direction, Option<String>, String, String) = (direction, link, pattern, translation); }
    fn traits(it: DialRule) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::config::Direction) { match it {
        lyncpin::config::Direction::Dialled => {}
        lyncpin::config::Direction::Shown => {}
    } }
    fn keyword(it: lyncpin::config::Direction) -> &'static str { lyncpin::config::Direction::keyword(it) }
    fn traits(it: lyncpin::config::Direction) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::config::EXTENSION }; } };
const _: () = {
    fn fields(it: Facts) { let Facts { scheme, port, tls_port, needs, uses, is_contact_centre } = it; let _: (&'static str, u16, u16, &'static [(&'static str, &'static str)], &'static [&'static str], bool) = (scheme, port, tls_port, needs, uses, is_contact_centre); }
    fn traits(it: Facts) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: HepAddress) { let HepAddress { host, port } = it; let _: (String, u16) = (host, port); }
    fn traits(it: HepAddress) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: lyncpin::config::History) { let lyncpin::config::History { days_max, bytes_max, calls } = it; let _: (u32, usize, CallRecords) = (days_max, bytes_max, calls); }
    fn traits(it: lyncpin::config::History) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn as_str<'this>(it: &'this Host) -> &'this str { Host::as_str(it) }
    fn traits(it: Host) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: Invalid) { let Invalid = it; }
    fn other_path(it: lyncpin::config::Unfit) -> Invalid { it }
    fn traits(it: Invalid) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Key) { let lyncpin::config::Key { path, doc, default, is_required, is_table, allowed } = it; let _: (String, &'static [&'static str], Option<String>, bool, bool, String) = (path, doc, default, is_required, is_table, allowed); }
    fn traits(it: lyncpin::config::Key) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: usize = const { lyncpin::config::LINKS_MAX }; }
    fn constant_2() { let _: usize = const { lyncpin::machine::selection::LINKS_MAX }; }
};
const _: () = {
    fn fields(it: lyncpin::config::Lab) { let lyncpin::config::Lab { embedded_pbx, first_extension, phones } = it; let _: (bool, u32, usize) = (embedded_pbx, first_extension, phones); }
    fn traits(it: lyncpin::config::Lab) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn of(config: &Config) -> LastGood { LastGood::of(config) }
    fn has_started(it: &LastGood) -> bool { LastGood::has_started(it) }
    fn serves(it: &LastGood) -> std::io::Result<()> { LastGood::serves(it) }
    fn path(it: &LastGood, name: &str) -> PathBuf { LastGood::path(it, name) }
    fn read(it: &LastGood, name: &str) -> std::io::Result<Vec<u8>> { LastGood::read(it, name) }
    fn keep(it: &LastGood, name: &str, bytes: &[u8]) -> std::io::Result<()> { LastGood::keep(it, name, bytes) }
    fn traits(it: LastGood) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LdapAddress) { let LdapAddress { secure, host, port } = it; let _: (bool, String, u16) = (secure, host, port); }
    fn is_loopback(it: &LdapAddress) -> bool { LdapAddress::is_loopback(it) }
    fn traits(it: LdapAddress) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Limits) { let lyncpin::config::Limits { head_bytes_max, headers_max, body_bytes_max, flows_max, flows_per_peer_max, handshakes_max, handshake_timeout_s, head_timeout_s, dialog_transactions_max } = it; let _: (usize, usize, usize, usize, usize, usize, u32, u32, usize) = (head_bytes_max, headers_max, body_bytes_max, flows_max, flows_per_peer_max, handshakes_max, handshake_timeout_s, head_timeout_s, dialog_transactions_max); }
    fn traits(it: lyncpin::config::Limits) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn of(it: &Lines, key: &str) -> Option<usize> { Lines::of(it, key) }
    fn has(it: &Lines, key: &str) -> bool { Lines::has(it, key) }
    fn traits(it: Lines) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ListenAddress) { let ListenAddress { security, host, port } = it; let _: (lyncpin::config::Security, String, u16) = (security, host, port); }
    fn is_loopback(it: &ListenAddress) -> bool { ListenAddress::is_loopback(it) }
    fn traits(it: ListenAddress) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Log) { let lyncpin::config::Log { format, level } = it; let _: (LogFormat, LogLevel) = (format, level); }
    fn traits(it: lyncpin::config::Log) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LogFormat) { match it {
        LogFormat::Auto => {}
        LogFormat::Human => {}
        LogFormat::Json => {}
    } }
    fn keyword(it: LogFormat) -> &'static str { LogFormat::keyword(it) }
    fn traits(it: LogFormat) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LogLevel) { match it {
        LogLevel::Error => {}
        LogLevel::Warn => {}
        LogLevel::Info => {}
        LogLevel::Debug => {}
        LogLevel::Trace => {}
    } }
    fn keyword(it: LogLevel) -> &'static str { LogLevel::keyword(it) }
    fn traits(it: LogLevel) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Mail) { let Mail { server, security, port, user, password_file, authorities, from, to, delay_s, tenant, client_id, cert, key, sign_in_url, proxy, proxy_authorities, proxy_user, proxy_password_file } = it; let _: (Option<Host>, MailSecurity, Option<u16>, Option<String>, Option<PathBuf>, Option<PathBuf>, Option<String>, Vec<String>, u32, Option<String>, Option<String>, Option<PathBuf>, Option<PathBuf>, _, Option<_>, Option<PathBuf>, Option<String>, Option<PathBuf>) = (server, security, port, user, password_file, authorities, from, to, delay_s, tenant, client_id, cert, key, sign_in_url, proxy, proxy_authorities, proxy_user, proxy_password_file); }
    fn traits(it: Mail) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: MailSecurity) { match it {
        MailSecurity::StartTls => {}
        MailSecurity::Tls => {}
        MailSecurity::Plain => {}
    } }
    fn keyword(it: MailSecurity) -> &'static str { MailSecurity::keyword(it) }
    fn traits(it: MailSecurity) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Network) { let lyncpin::config::Network { address, prefix_bits } = it; let _: (IpAddr, u8) = (address, prefix_bits); }
    fn other_path(it: lyncpin::transport::Network) -> lyncpin::config::Network { it }
    fn contains(it: &lyncpin::config::Network, address: IpAddr) -> bool { lyncpin::config::Network::contains(it, address) }
    fn is_everything(it: &lyncpin::config::Network) -> bool { lyncpin::config::Network::is_everything(it) }
    fn traits(it: lyncpin::config::Network) -> impl Clone + Eq + PartialEq + From<IpAddr> + Default + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Node) { let lyncpin::config::Node { id, data_dir, stop_linger_s, stored_settings, may_differ, address_socket } = it; let _: (u32, PathBuf, u32, bool, Vec<String>, PathBuf) = (id, data_dir, stop_linger_s, stored_settings, may_differ, address_socket); }
    fn traits(it: lyncpin::config::Node) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: NotText) { match it {
        NotText::Workbook => {}
        NotText::Utf32 => {}
        NotText::Binary => {}
    } }
    fn traits(it: NotText) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::config::PROFILES_MAX }; } };
const _: () = {
    fn variants(it: Pace) { match it {
        Pace::Default => {}
        Pace::Lan => {}
        Pace::Wan => {}
    } }
    fn keyword(it: Pace) -> &'static str { Pace::keyword(it) }
    fn traits(it: Pace) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn as_str<'this>(it: &'this PeerName) -> &'this str { PeerName::as_str(it) }
    fn matches_any_name(it: &PeerName) -> bool { PeerName::matches_any_name(it) }
    fn traits(it: PeerName) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: PhonePage) { let PhonePage { listen, redirect_port, nodes, trusted_peers, cert, key, connections_max, crm_url, callers_shown_to, callers_shown_in_department } = it; let _: (Vec<ListenAddress>, Option<u16>, Vec<String>, Vec<lyncpin::config::Network>, Option<PathBuf>, Option<PathBuf>, usize, Option<String>, Vec<String>, bool) = (listen, redirect_port, nodes, trusted_peers, cert, key, connections_max, crm_url, callers_shown_to, callers_shown_in_department); }
    fn is_on(it: &PhonePage) -> bool { PhonePage::is_on(it) }
    fn listeners(it: &PhonePage) -> Admin { PhonePage::listeners(it) }
    fn traits(it: PhonePage) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PhoneSystem) { let PhoneSystem(field0) = it; let _: (&'static Facts,) = (field0,); }
    fn other_path(it: lyncpin::cti::PhoneSystem) -> PhoneSystem { it }
    fn all() -> Vec<PhoneSystem> { PhoneSystem::all() }
    const fn facts(it: PhoneSystem) -> Facts { PhoneSystem::facts(it) }
    fn traits(it: PhoneSystem) -> impl Collect + Clone + Eq + PartialEq + Default + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PoolAddress) { let PoolAddress { secure, host, port } = it; let _: (bool, String, u16) = (secure, host, port); }
    fn is_loopback(it: &PoolAddress) -> bool { PoolAddress::is_loopback(it) }
    fn traits(it: PoolAddress) -> impl Clone + Eq + PartialEq + Default + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = Invalid> { it }
};
const _: () = {
    fn fields(it: Presence) { let Presence { rules, reload_s, pools } = it; let _: (Option<PathBuf>, u32, Vec<PresencePool>) = (rules, reload_s, pools); }
    fn is_used(it: &Presence) -> bool { Presence::is_used(it) }
    fn traits(it: Presence) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PresencePool) { let PresencePool { name, address, domain, watcher, cert, key, ca, server_names_allowed, dns_servers } = it; let _: (String, PoolAddress, Host, Option<String>, Option<PathBuf>, Option<PathBuf>, Option<PathBuf>, Vec<PeerName>, Vec<SocketAddr>) = (name, address, domain, watcher, cert, key, ca, server_names_allowed, dns_servers); }
    fn traits(it: PresencePool) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Problem) { let Problem { severity, file, line, column, key, value, rule, allowed, remedy } = it; let _: (Severity, Option<String>, Option<usize>, Option<usize>, String, Option<String>, &'static str, String, String) = (severity, file, line, column, key, value, rule, allowed, remedy); }
    fn fault(rule: &'static str, key: impl Into<String>) -> Problem { Problem::fault(rule, key) }
    fn warning(rule: &'static str, key: impl Into<String>) -> Problem { Problem::warning(rule, key) }
    fn at(it: Problem, line: Option<usize>) -> Problem { Problem::at(it, line) }
    fn value(it: Problem, value: impl AsRef<str>) -> Problem { Problem::value(it, value) }
    fn allowed(it: Problem, allowed: impl Into<String>) -> Problem { Problem::allowed(it, allowed) }
    fn remedy(it: Problem, hint: impl Into<String>) -> Problem { Problem::remedy(it, hint) }
    fn is_fault(it: &Problem) -> bool { Problem::is_fault(it) }
    fn traits(it: Problem) -> impl Serialize + Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Profile) { let lyncpin::config::Profile { user_agent, extra_clear_after_transfer, service_initiated, catch_up_events, refresh_grace_s } = it; let _: (String, bool, bool, bool, Option<u32>) = (user_agent, extra_clear_after_transfer, service_initiated, catch_up_events, refresh_grace_s); }
    fn traits(it: lyncpin::config::Profile) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::config::SAVE_AS_UTF8 }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin::config::SECRET_BYTES_MAX }; } };
const _: () = {
    fn new(text: impl Into<String>) -> Secret { Secret::new(text) }
    fn reveal<'this>(it: &'this Secret) -> &'this str { Secret::reveal(it) }
    fn traits(it: Secret) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SecretError) { match it {
        SecretError::File { path, source } => { let _: (PathBuf, Error) = (path, source); }
        SecretError::Environment { name } => { let _: (String,) = (name,); }
        SecretError::NotText { path, source } => { let _: (PathBuf, NotText) = (path, source); }
        SecretError::Encoding => {}
        SecretError::Empty => {}
        SecretError::TooLong => {}
    } }
    fn traits(it: SecretError) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: SecretSource) { match it {
        SecretSource::File(field0) => { let _: (PathBuf,) = (field0,); }
        SecretSource::Environment(field0) => { let _: (String,) = (field0,); }
    } }
    fn load(it: &SecretSource) -> Result<Secret, SecretError> { SecretSource::load(it) }
    fn traits(it: SecretSource) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::config::Security) { match it {
        lyncpin::config::Security::Tcp => {}
        lyncpin::config::Security::Tls => {}
        lyncpin::config::Security::Mtls => {}
    } }
    fn scheme(it: lyncpin::config::Security) -> &'static str { lyncpin::config::Security::scheme(it) }
    fn is_secure(it: lyncpin::config::Security) -> bool { lyncpin::config::Security::is_secure(it) }
    fn traits(it: lyncpin::config::Security) -> impl Clone + Eq + PartialEq + Default + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Severity) { match it {
        Severity::Fault => {}
        Severity::Warning => {}
    } }
    fn traits(it: Severity) -> impl Serialize + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SideEffect) { match it {
        SideEffect::Answer => {}
        SideEffect::Resume => {}
        SideEffect::Redirect => {}
        SideEffect::Transfer => {}
    } }
    fn keyword(it: SideEffect) -> &'static str { SideEffect::keyword(it) }
    fn traits(it: SideEffect) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Sip) { let Sip { fqdn, listen, trusted_peers, peer_names, balancers, contact_user, contact_port, contact_transport, session_expires_s, session_grace_s, min_se_s, keepalive_s, event_wait_ms, sessions_max, phone_context, cseq_tolerant, limits, tls } = it; let _: (Host, Vec<ListenAddress>, Vec<lyncpin::config::Network>, Vec<PeerName>, Vec<IpAddr>, String, Option<u16>, Option<Transport>, u32, u32, u32, u32, u64, usize, String, bool, lyncpin::config::Limits, Tls) = (fqdn, listen, trusted_peers, peer_names, balancers, contact_user, contact_port, contact_transport, session_expires_s, session_grace_s, min_se_s, keepalive_s, event_wait_ms, sessions_max, phone_context, cseq_tolerant, limits, tls); }
    fn transport(it: &Sip) -> Transport { Sip::transport(it) }
    fn sent_by(it: &Sip, bound_port: u16) -> String { Sip::sent_by(it, bound_port) }
    fn contact_uri(it: &Sip, bound_port: u16) -> String { Sip::contact_uri(it, bound_port) }
    fn traits(it: Sip) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: TalkEvents) { match it {
        TalkEvents::Auto => {}
        TalkEvents::Always => {}
        TalkEvents::Never => {}
    } }
    fn keyword(it: TalkEvents) -> &'static str { TalkEvents::keyword(it) }
    fn traits(it: TalkEvents) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Teams) { let Teams { tenant, client_id, password_file, cert, key, sign_in_url, graph_url, proxy, proxy_user, proxy_password_file, authorities, requests_per_second } = it; let _: (Option<String>, Option<String>, Option<PathBuf>, Option<PathBuf>, Option<PathBuf>, _, _, Option<_>, Option<String>, Option<PathBuf>, Option<PathBuf>, u32) = (tenant, client_id, password_file, cert, key, sign_in_url, graph_url, proxy, proxy_user, proxy_password_file, authorities, requests_per_second); }
    fn traits(it: Teams) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Text) { let Text { text, is_guess } = it; let _: (String, bool) = (text, is_guess); }
    fn of(bytes: &[u8]) -> Result<Text, NotText> { Text::of(bytes) }
    fn of_xml(bytes: &[u8]) -> Result<Text, NotText> { Text::of_xml(bytes) }
    fn is_certain(it: &Text, part: &str) -> bool { Text::is_certain(it, part) }
    fn traits(it: Text) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Tls) { let Tls { cert, key, ca, require_client_eku, reload_s, min_version, legacy, legacy_ciphers, weak_certificates } = it; let _: (Option<PathBuf>, Option<PathBuf>, Option<PathBuf>, bool, u32, lyncpin::config::TlsVersion, bool, Option<String>, bool) = (cert, key, ca, require_client_eku, reload_s, min_version, legacy, legacy_ciphers, weak_certificates); }
    fn traits(it: Tls) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::config::TlsVersion) { match it {
        lyncpin::config::TlsVersion::Tls10 => {}
        lyncpin::config::TlsVersion::Tls11 => {}
        lyncpin::config::TlsVersion::Tls12 => {}
        lyncpin::config::TlsVersion::Tls13 => {}
    } }
    fn keyword(it: lyncpin::config::TlsVersion) -> &'static str { lyncpin::config::TlsVersion::keyword(it) }
    fn traits(it: lyncpin::config::TlsVersion) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Trace) { let Trace { traces_max, hep, hep_shows_numbers } = it; let _: (usize, Option<HepAddress>, bool) = (traces_max, hep, hep_shows_numbers); }
    fn traits(it: Trace) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Transport) { match it {
        Transport::Tcp => {}
        Transport::Tls => {}
    } }
    fn keyword(it: Transport) -> &'static str { Transport::keyword(it) }
    fn traits(it: Transport) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Trunk) { let lyncpin::config::Trunk { listen, fqdn, cert, key, ca, options_s, trying_timeout_ms, answer_timeout_ms, ring_timeout_s, session_expires_s, same_call_ms, early_dialogs_max, calls_max, calls_per_second_max, emergency_numbers, peers, code } = it; let _: (Vec<ListenAddress>, Option<Host>, Option<PathBuf>, Option<PathBuf>, Option<PathBuf>, u32, u64, u64, u32, u32, u64, usize, usize, usize, Vec<String>, Vec<lyncpin::config::TrunkPeer>, Vec<TrunkCode>) = (listen, fqdn, cert, key, ca, options_s, trying_timeout_ms, answer_timeout_ms, ring_timeout_s, session_expires_s, same_call_ms, early_dialogs_max, calls_max, calls_per_second_max, emergency_numbers, peers, code); }
    fn is_on(it: &lyncpin::config::Trunk) -> bool { lyncpin::config::Trunk::is_on(it) }
    fn peer<'this>(it: &'this lyncpin::config::Trunk, name: &str) -> Option<&'this lyncpin::config::TrunkPeer> { lyncpin::config::Trunk::peer(it, name) }
    fn tls(it: &lyncpin::config::Trunk, general: &Tls) -> Tls { lyncpin::config::Trunk::tls(it, general) }
    fn traits(it: lyncpin::config::Trunk) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: TrunkCode) { let TrunkCode { received, cause, sent } = it; let _: (u16, Option<u16>, u16) = (received, cause, sent); }
    fn traits(it: TrunkCode) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::TrunkPeer) { let lyncpin::config::TrunkPeer { name, side, address, networks, priority, weight, calls_max, link, user, password_file, password_env } = it; let _: (String, TrunkSide, PoolAddress, Vec<lyncpin::config::Network>, u32, u32, usize, Option<String>, Option<String>, Option<PathBuf>, Option<String>) = (name, side, address, networks, priority, weight, calls_max, link, user, password_file, password_env); }
    fn sources(it: &lyncpin::config::TrunkPeer) -> Vec<lyncpin::config::Network> { lyncpin::config::TrunkPeer::sources(it) }
    fn traits(it: lyncpin::config::TrunkPeer) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: TrunkSide) { match it {
        TrunkSide::Lync => {}
        TrunkSide::Phones => {}
    } }
    fn keyword(it: TrunkSide) -> &'static str { TrunkSide::keyword(it) }
    fn traits(it: TrunkSide) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: UserEntry) { let UserEntry { sip, line, device, partition, licensed, system, name, department, title, mail } = it; let _: (String, String, String, Option<String>, bool, Option<String>, Option<String>, Option<String>, Option<String>, Option<String>) = (sip, line, device, partition, licensed, system, name, department, title, mail); }
    fn traits(it: UserEntry) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Users) { let lyncpin::config::Users { file, contacts_file, reload_s, users_max, file_bytes_max } = it; let _: (Option<PathBuf>, Option<PathBuf>, u32, usize, usize) = (file, contacts_file, reload_s, users_max, file_bytes_max); }
    fn traits(it: lyncpin::config::Users) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::config::Voter) { let lyncpin::config::Voter { id, address, role, pace, accept_manual_failover } = it; let _: (u32, String, VoterRole, Option<Pace>, Option<bool>) = (id, address, role, pace, accept_manual_failover); }
    fn traits(it: lyncpin::config::Voter) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: VoterRole) { match it {
        VoterRole::Data => {}
        VoterRole::Witness => {}
    } }
    fn keyword(it: VoterRole) -> &'static str { VoterRole::keyword(it) }
    fn traits(it: VoterRole) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: WithoutQuorum) { match it {
        WithoutQuorum::Stop => {}
        WithoutQuorum::ServeAlone => {}
    } }
    fn keyword(it: WithoutQuorum) -> &'static str { WithoutQuorum::keyword(it) }
    fn traits(it: WithoutQuorum) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn check(text: &str) -> Result<Config, Vec<Problem>> { lyncpin::config::check(text) } };
const _: () = { fn create_private(path: &Path) -> std::io::Result<File> { lyncpin::config::create_private(path) } };
const _: () = { fn examine(text: &str) -> Checked { lyncpin::config::examine(text) } };
const _: () = { fn examine_users(text: &Text) -> (Vec<UserEntry>, Vec<Problem>, Lines) { lyncpin::config::examine_users(text) } };
const _: () = { fn in_every_code_page(part: &str) -> impl Iterator<Item = String> { lyncpin::config::in_every_code_page(part) } };
const _: () = { fn load(path: &Path) -> Checked { lyncpin::config::load(path) } };
const _: () = { fn pem(bytes: Vec<u8>) -> Vec<u8> { lyncpin::config::pem(bytes) } };
const _: () = { fn reference() -> String { lyncpin::config::reference() } };
const _: () = { fn sort(problems: &mut [Problem]) { lyncpin::config::sort(problems) } };
const _: () = { fn write_private(path: &Path, bytes: &[u8]) -> std::io::Result<()> { lyncpin::config::write_private(path, bytes) } };
use lyncpin::csta as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::csta::ATTRIBUTES_MAX }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin::csta::BODY_BYTES_MAX }; } };
const _: () = { fn constant() { let _: &'static [&'static str] = const { lyncpin::csta::CAUSES }; } };
const _: () = {
    fn fields(it: CallInSnapshot) { let CallInSnapshot { connection, states } = it; let _: (ConnectionId, Vec<LocalState>) = (connection, states); }
    fn traits<'de>(it: CallInSnapshot) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Capabilities) { let _: (&'static str, &'static [&'static str]) = it; } };
const _: () = {
    fn fields(it: ConnectionId) { let ConnectionId { call, device } = it; let _: (String, String) = (call, device); }
    fn new(call: impl Into<String>, device: impl Into<String>) -> ConnectionId { ConnectionId::new(call, device) }
    fn traits<'de>(it: ConnectionId) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ConnectionListItem) { let ConnectionListItem { new, old, endpoint } = it; let _: (Option<ConnectionId>, Option<ConnectionId>, Option<DeviceRef>) = (new, old, endpoint); }
    fn traits<'de>(it: ConnectionListItem) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::csta::DEPTH_MAX }; } };
const _: () = {
    fn variants(it: DeviceRef) { match it {
        DeviceRef::Device(field0) => { let _: (String,) = (field0,); }
        DeviceRef::NotKnown => {}
        DeviceRef::Restricted => {}
    } }
    fn device(name: impl Into<String>) -> DeviceRef { DeviceRef::device(name) }
    fn as_device<'this>(it: &'this DeviceRef) -> Option<&'this str> { DeviceRef::as_device(it) }
    fn traits<'de>(it: DeviceRef) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Document) { let Document { namespace, payload } = it; let _: (Namespace, Payload) = (namespace, payload); }
    fn traits(it: Document) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::ED2 }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::ED3 }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::ED4 }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::ED5 }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::ED6 }; } };
const _: () = { fn constant() { let _: &'static [Capabilities] = const { lyncpin::csta::EVENTS }; } };
const _: () = {
    fn fields(it: lyncpin::csta::Event) { let lyncpin::csta::Event { xref, body } = it; let _: (String, EventBody) = (xref, body); }
    fn for_each_connection_mut(it: &mut lyncpin::csta::Event, visit: impl FnMut(&mut ConnectionId)) { lyncpin::csta::Event::for_each_connection_mut(it, visit) }
    fn for_each_device_mut(it: &mut lyncpin::csta::Event, visit: impl FnMut(&mut DeviceRef)) { lyncpin::csta::Event::for_each_device_mut(it, visit) }
    fn for_each_device_text_mut(it: &mut lyncpin::csta::Event, visit: impl FnMut(&mut String)) { lyncpin::csta::Event::for_each_device_text_mut(it, visit) }
    fn local(it: &lyncpin::csta::Event) -> Option<LocalState> { lyncpin::csta::Event::local(it) }
    fn cause<'this>(it: &'this lyncpin::csta::Event) -> Option<&'this str> { lyncpin::csta::Event::cause(it) }
    fn call<'this>(it: &'this lyncpin::csta::Event) -> Option<&'this str> { lyncpin::csta::Event::call(it) }
    fn traits<'de>(it: lyncpin::csta::Event) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: EventBody) { match it {
        EventBody::ServiceInitiated { connection, device, local, cause } => { let _: (ConnectionId, DeviceRef, Option<LocalState>, String) = (connection, device, local, cause); }
        EventBody::Originated { connection, calling, called, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, Option<LocalState>, String) = (connection, calling, called, local, cause); }
        EventBody::DigitsDialed { connection, device, digits, local, cause } => { let _: (ConnectionId, DeviceRef, String, Option<LocalState>, String) = (connection, device, digits, local, cause); }
        EventBody::NetworkReached { connection, interface, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<LocalState>, String) = (connection, interface, calling, called, last_redirection, local, cause); }
        EventBody::Delivered { connection, alerting, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<LocalState>, String) = (connection, alerting, calling, called, last_redirection, local, cause); }
        EventBody::Offered { connection, offered, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<LocalState>, String) = (connection, offered, calling, called, last_redirection, local, cause); }
        EventBody::Established { connection, answering, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<LocalState>, String) = (connection, answering, calling, called, last_redirection, local, cause); }
        EventBody::Held { connection, holding, local, cause } => { let _: (ConnectionId, DeviceRef, Option<LocalState>, String) = (connection, holding, local, cause); }
        EventBody::Retrieved { connection, retrieving, local, cause } => { let _: (ConnectionId, DeviceRef, Option<LocalState>, String) = (connection, retrieving, local, cause); }
        EventBody::ConnectionCleared { connection, releasing, local, cause } => { let _: (ConnectionId, DeviceRef, Option<LocalState>, String) = (connection, releasing, local, cause); }
        EventBody::CallCleared { call, cause } => { let _: (ConnectionId, String) = (call, cause); }
        EventBody::Transferred { primary, secondary, transferring, transferred_to, connections, local, cause } => { let _: (ConnectionId, Option<ConnectionId>, DeviceRef, DeviceRef, Vec<ConnectionListItem>, Option<LocalState>, String) = (primary, secondary, transferring, transferred_to, connections, local, cause); }
        EventBody::Conferenced { primary, secondary, conferencing, added, connections, local, cause } => { let _: (ConnectionId, Option<ConnectionId>, DeviceRef, DeviceRef, Vec<ConnectionListItem>, Option<LocalState>, String) = (primary, secondary, conferencing, added, connections, local, cause); }
        EventBody::Diverted { connection, diverting, new_destination, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, Option<DeviceRef>, Option<DeviceRef>, RedirectionRef, Option<LocalState>, String) = (connection, diverting, new_destination, calling, called, last_redirection, local, cause); }
        EventBody::Failed { connection, failing, calling, called, last_redirection, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<LocalState>, String) = (connection, failing, calling, called, last_redirection, local, cause); }
        EventBody::Queued { connection, queue, calling, called, last_redirection, number_queued, local, cause } => { let _: (ConnectionId, DeviceRef, DeviceRef, DeviceRef, RedirectionRef, Option<u32>, Option<LocalState>, String) = (connection, queue, calling, called, last_redirection, number_queued, local, cause); }
        EventBody::Bridged { connection, appearance, local, cause } => { let _: (ConnectionId, DeviceRef, Option<LocalState>, String) = (connection, appearance, local, cause); }
        EventBody::CallInformation { connection, device, calling } => { let _: (ConnectionId, DeviceRef, Option<DeviceRef>) = (connection, device, calling); }
        EventBody::DigitsGenerated { connection, digits } => { let _: (ConnectionId, String) = (connection, digits); }
        EventBody::Forwarding { device, forwarding_type, on, to } => { let _: (DeviceRef, String, bool, Option<String>) = (device, forwarding_type, on, to); }
        EventBody::DoNotDisturb { device, on } => { let _: (DeviceRef, bool) = (device, on); }
        EventBody::MessageWaiting { device, on } => { let _: (DeviceRef, bool) = (device, on); }
        EventBody::BackInService { device, cause } => { let _: (DeviceRef, Option<String>) = (device, cause); }
        EventBody::OutOfService { device, cause } => { let _: (DeviceRef, Option<String>) = (device, cause); }
        EventBody::MonitorStopped => {}
    } }
    fn written_cause(it: &EventBody) -> Option<&'static str> { EventBody::written_cause(it) }
    fn name_connection_after_its_device(it: &mut EventBody) { EventBody::name_connection_after_its_device(it) }
    fn name(it: &EventBody) -> &'static str { EventBody::name(it) }
    fn for_each_connection_mut(it: &mut EventBody, visit: impl FnMut(&mut ConnectionId)) { EventBody::for_each_connection_mut(it, visit) }
    fn for_each_device_mut(it: &mut EventBody, visit: impl FnMut(&mut DeviceRef)) { EventBody::for_each_device_mut(it, visit) }
    fn for_each_device_text_mut(it: &mut EventBody, visit: impl FnMut(&mut String)) { EventBody::for_each_device_text_mut(it, visit) }
    fn connections_mut<'this>(it: &'this mut EventBody) -> Vec<&'this mut ConnectionId> { EventBody::connections_mut(it) }
    fn local(it: &EventBody) -> Option<LocalState> { EventBody::local(it) }
    fn set_local(it: &mut EventBody, state: Option<LocalState>) { EventBody::set_local(it, state) }
    fn cause<'this>(it: &'this EventBody) -> Option<&'this str> { EventBody::cause(it) }
    fn call<'this>(it: &'this EventBody) -> Option<&'this str> { EventBody::call(it) }
    fn connection<'this>(it: &'this EventBody) -> Option<&'this ConnectionId> { EventBody::connection(it) }
    fn traits<'de>(it: EventBody) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static [&'static str] = const { lyncpin::csta::FORWARDING_TYPES }; } };
const _: () = {
    fn variants(it: Failure) { match it {
        Failure::Operation(field0) => { let _: (String,) = (field0,); }
        Failure::StateIncompatibility(field0) => { let _: (String,) = (field0,); }
        Failure::SystemResource(field0) => { let _: (String,) = (field0,); }
        Failure::SubscribedResource(field0) => { let _: (String,) = (field0,); }
        Failure::Performance(field0) => { let _: (String,) = (field0,); }
        Failure::Security(field0) => { let _: (String,) = (field0,); }
        Failure::PrivateData(field0) => { let _: (String,) = (field0,); }
        Failure::PrivateErrorCode(field0) => { let _: (String,) = (field0,); }
        Failure::Unspecified => {}
    } }
    fn group(it: &Failure) -> &'static str { Failure::group(it) }
    fn means_no_such_call(it: &Failure) -> bool { Failure::means_no_such_call(it) }
    fn may_mean_a_parameter(it: &Failure) -> bool { Failure::may_mean_a_parameter(it) }
    fn value<'this>(it: &'this Failure) -> Option<&'this str> { Failure::value(it) }
    fn generic() -> Failure { Failure::generic() }
    fn invalid_parameter_value() -> Failure { Failure::invalid_parameter_value() }
    fn invalid_device_id() -> Failure { Failure::invalid_device_id() }
    fn invalid_calling_device_id() -> Failure { Failure::invalid_calling_device_id() }
    fn invalid_called_device_id() -> Failure { Failure::invalid_called_device_id() }
    fn invalid_destination() -> Failure { Failure::invalid_destination() }
    fn invalid_destination_device_id() -> Failure { Failure::invalid_destination_device_id() }
    fn invalid_call_id() -> Failure { Failure::invalid_call_id() }
    fn invalid_connection_id() -> Failure { Failure::invalid_connection_id() }
    fn invalid_active_connection_id() -> Failure { Failure::invalid_active_connection_id() }
    fn invalid_held_connection_id() -> Failure { Failure::invalid_held_connection_id() }
    fn invalid_monitor_cross_ref_id() -> Failure { Failure::invalid_monitor_cross_ref_id() }
    fn invalid_monitor_object() -> Failure { Failure::invalid_monitor_object() }
    fn invalid_forwarding_destination() -> Failure { Failure::invalid_forwarding_destination() }
    fn invalid_forwarding_type() -> Failure { Failure::invalid_forwarding_type() }
    fn invalid_feature() -> Failure { Failure::invalid_feature() }
    fn feature_already_set() -> Failure { Failure::feature_already_set() }
    fn object_not_known() -> Failure { Failure::object_not_known() }
    fn parameter_not_supported() -> Failure { Failure::parameter_not_supported() }
    fn service_not_supported() -> Failure { Failure::service_not_supported() }
    fn request_incompatible_with_connection() -> Failure { Failure::request_incompatible_with_connection() }
    fn request_incompatible_with_device() -> Failure { Failure::request_incompatible_with_device() }
    fn request_incompatible_with_calling_device() -> Failure { Failure::request_incompatible_with_calling_device() }
    fn privilege_violation_specified_device() -> Failure { Failure::privilege_violation_specified_device() }
    fn privilege_violation_calling_device() -> Failure { Failure::privilege_violation_calling_device() }
    fn privilege_violation_called_device() -> Failure { Failure::privilege_violation_called_device() }
    fn security_violation() -> Failure { Failure::security_violation() }
    fn value_out_of_range() -> Failure { Failure::value_out_of_range() }
    fn state_generic() -> Failure { Failure::state_generic() }
    fn invalid_object_state() -> Failure { Failure::invalid_object_state() }
    fn invalid_device_state() -> Failure { Failure::invalid_device_state() }
    fn connected_call_exists() -> Failure { Failure::connected_call_exists() }
    fn invalid_calling_device_state() -> Failure { Failure::invalid_calling_device_state() }
    fn invalid_called_device_state() -> Failure { Failure::invalid_called_device_state() }
    fn invalid_connection_state() -> Failure { Failure::invalid_connection_state() }
    fn invalid_active_connection_state() -> Failure { Failure::invalid_active_connection_state() }
    fn invalid_held_connection_state() -> Failure { Failure::invalid_held_connection_state() }
    fn no_active_call() -> Failure { Failure::no_active_call() }
    fn no_call_to_answer() -> Failure { Failure::no_call_to_answer() }
    fn no_call_to_clear() -> Failure { Failure::no_call_to_clear() }
    fn no_call_to_complete() -> Failure { Failure::no_call_to_complete() }
    fn no_connection_to_clear() -> Failure { Failure::no_connection_to_clear() }
    fn no_held_call() -> Failure { Failure::no_held_call() }
    fn resource_generic() -> Failure { Failure::resource_generic() }
    fn resource_busy() -> Failure { Failure::resource_busy() }
    fn internal_resource_busy() -> Failure { Failure::internal_resource_busy() }
    fn network_busy() -> Failure { Failure::network_busy() }
    fn resource_out_of_service() -> Failure { Failure::resource_out_of_service() }
    fn device_out_of_service() -> Failure { Failure::device_out_of_service() }
    fn calling_device_out_of_service() -> Failure { Failure::calling_device_out_of_service() }
    fn called_device_out_of_service() -> Failure { Failure::called_device_out_of_service() }
    fn network_out_of_service() -> Failure { Failure::network_out_of_service() }
    fn resource_limit_exceeded() -> Failure { Failure::resource_limit_exceeded() }
    fn overall_monitor_limit_exceeded() -> Failure { Failure::overall_monitor_limit_exceeded() }
    fn conference_member_limit_exceeded() -> Failure { Failure::conference_member_limit_exceeded() }
    fn subscribed_generic() -> Failure { Failure::subscribed_generic() }
    fn object_monitor_limit_exceeded() -> Failure { Failure::object_monitor_limit_exceeded() }
    fn trunk_limit_exceeded() -> Failure { Failure::trunk_limit_exceeded() }
    fn outstanding_req_limit_exceeded() -> Failure { Failure::outstanding_req_limit_exceeded() }
    fn object_registration_limit_exceeded() -> Failure { Failure::object_registration_limit_exceeded() }
    fn performance_generic() -> Failure { Failure::performance_generic() }
    fn performance_limit_exceeded() -> Failure { Failure::performance_limit_exceeded() }
    fn security_generic() -> Failure { Failure::security_generic() }
    fn sequence_number_violated() -> Failure { Failure::sequence_number_violated() }
    fn time_stamp_violated() -> Failure { Failure::time_stamp_violated() }
    fn security_info_violated() -> Failure { Failure::security_info_violated() }
    fn private_data_info_error() -> Failure { Failure::private_data_info_error() }
    fn all() -> Vec<Failure> { Failure::all() }
    fn traits<'de>(it: Failure) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Features) { let Features { services, events } = it; let _: (Vec<(String, Vec<String>)>, Vec<(String, Vec<String>)>) = (services, events); }
    fn of_service(of: &lyncpin::csta::Service) -> Option<&'static str> { Features::of_service(of) }
    fn of_event(of: &EventBody) -> Option<&'static str> { Features::of_event(of) }
    fn standard() -> Features { Features::standard() }
    fn lacking(it: &Features, switch: &Features) -> String { Features::lacking(it, switch) }
    fn without(it: &Features, leaves: &str) -> Features { Features::without(it, leaves) }
    fn offers(it: &Features, service_leaf: &str) -> bool { Features::offers(it, service_leaf) }
    fn in_schema_order(it: &Features) -> Features { Features::in_schema_order(it) }
    fn traits<'de>(it: Features) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ForwardItem) { let ForwardItem { forwarding_type, on, to } = it; let _: (String, bool, Option<String>) = (forwarding_type, on, to); }
    fn traits<'de>(it: ForwardItem) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::csta::LCS }; } };
const _: () = {
    fn variants(it: LocalState) { match it {
        LocalState::Null => {}
        LocalState::Initiated => {}
        LocalState::Alerting => {}
        LocalState::Connected => {}
        LocalState::Hold => {}
        LocalState::Queued => {}
        LocalState::Fail => {}
    } }
    fn as_str(it: LocalState) -> &'static str { LocalState::as_str(it) }
    fn traits<'de>(it: LocalState) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: MonitorObject) { match it {
        MonitorObject::Device(field0) => { let _: (String,) = (field0,); }
        MonitorObject::Call(field0) => { let _: (ConnectionId,) = (field0,); }
    } }
    fn traits<'de>(it: MonitorObject) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Namespace) { let _: Arc<str> = it; } };
const _: () = {
    fn variants(it: Outcome) { match it {
        Outcome::RequestSystemStatus { system_status } => { let _: (String,) = (system_status,); }
        Outcome::SystemStatus => {}
        Outcome::SystemRegister { register_id } => { let _: (String,) = (register_id,); }
        Outcome::GetCstaFeatures { features } => { let _: (Features,) = (features,); }
        Outcome::MonitorStart { xref, existing_calls } => { let _: (String, Option<bool>) = (xref, existing_calls); }
        Outcome::MonitorStop => {}
        Outcome::MakeCall { calling } => { let _: (ConnectionId,) = (calling,); }
        Outcome::AnswerCall => {}
        Outcome::ClearConnection => {}
        Outcome::ClearCall => {}
        Outcome::HoldCall => {}
        Outcome::RetrieveCall => {}
        Outcome::AlternateCall => {}
        Outcome::ReconnectCall => {}
        Outcome::ConsultationCall { initiated } => { let _: (ConnectionId,) = (initiated,); }
        Outcome::TransferCall { transferred, connections } => { let _: (ConnectionId, Vec<ConnectionListItem>) = (transferred, connections); }
        Outcome::SingleStepTransferCall { transferred, connections } => { let _: (ConnectionId, Vec<ConnectionListItem>) = (transferred, connections); }
        Outcome::DeflectCall => {}
        Outcome::ConferenceCall { conference, connections } => { let _: (ConnectionId, Vec<ConnectionListItem>) = (conference, connections); }
        Outcome::SingleStepConferenceCall { conferenced } => { let _: (ConnectionId,) = (conferenced,); }
        Outcome::GenerateDigits => {}
        Outcome::SetForwarding => {}
        Outcome::GetForwarding { list } => { let _: (Vec<ForwardItem>,) = (list,); }
        Outcome::SetDoNotDisturb => {}
        Outcome::GetDoNotDisturb { on } => { let _: (bool,) = (on,); }
        Outcome::SnapshotDevice { calls, service_xref } => { let _: (Vec<CallInSnapshot>, Option<String>) = (calls, service_xref); }
        Outcome::SnapshotCall { parties, calling, called, correlator } => { let _: (Vec<PartyInSnapshot>, Option<DeviceRef>, Option<DeviceRef>, Option<String>) = (parties, calling, called, correlator); }
        Outcome::SetMessageWaitingIndicator => {}
        Outcome::GetMessageWaitingIndicator { on } => { let _: (Option<bool>,) = (on,); }
        Outcome::Failed(field0) => { let _: (Failure,) = (field0,); }
    } }
    fn name(it: &Outcome) -> &'static str { Outcome::name(it) }
    fn for_each_connection_mut(it: &mut Outcome, visit: impl FnMut(&mut ConnectionId)) { Outcome::for_each_connection_mut(it, visit) }
    fn for_each_device_mut(it: &mut Outcome, visit: impl FnMut(&mut DeviceRef)) { Outcome::for_each_device_mut(it, visit) }
    fn for_each_device_text_mut(it: &mut Outcome, visit: impl FnMut(&mut String)) { Outcome::for_each_device_text_mut(it, visit) }
    fn is_failure(it: &Outcome) -> bool { Outcome::is_failure(it) }
    fn traits<'de>(it: Outcome) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PartyInSnapshot) { let PartyInSnapshot { device, connection, state } = it; let _: (DeviceRef, ConnectionId, Option<LocalState>) = (device, connection, state); }
    fn traits<'de>(it: PartyInSnapshot) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Payload) { match it {
        Payload::Service(field0) => { let _: (lyncpin::csta::Service,) = (field0,); }
        Payload::Outcome(field0) => { let _: (Outcome,) = (field0,); }
        Payload::Event(field0) => { let _: (lyncpin::csta::Event,) = (field0,); }
        Payload::Unknown { root } => { let _: (String,) = (root,); }
    } }
    fn name<'this>(it: &'this Payload) -> &'this str { Payload::name(it) }
    fn sent_by_switch(it: Payload) -> Payload { Payload::sent_by_switch(it) }
    fn traits(it: Payload) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: RedirectionRef) { match it {
        RedirectionRef::NumberDialed(field0) => { let _: (String,) = (field0,); }
        RedirectionRef::NotKnown => {}
        RedirectionRef::NotRequired => {}
        RedirectionRef::NotSpecified => {}
        RedirectionRef::Restricted => {}
    } }
    fn traits<'de>(it: RedirectionRef) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static [Capabilities] = const { lyncpin::csta::SERVICES }; } };
const _: () = {
    fn variants(it: lyncpin::csta::Service) { match it {
        lyncpin::csta::Service::RequestSystemStatus { line } => { let _: (Option<String>,) = (line,); }
        lyncpin::csta::Service::SystemStatus { system_status } => { let _: (String,) = (system_status,); }
        lyncpin::csta::Service::SystemRegister => {}
        lyncpin::csta::Service::GetCstaFeatures { line } => { let _: (Option<String>,) = (line,); }
        lyncpin::csta::Service::MonitorStart { object, line } => { let _: (MonitorObject, Option<String>) = (object, line); }
        lyncpin::csta::Service::MonitorStop { xref } => { let _: (String,) = (xref,); }
        lyncpin::csta::Service::MakeCall { calling, called, auto_originate, correlator } => { let _: (String, String, Option<String>, Option<String>) = (calling, called, auto_originate, correlator); }
        lyncpin::csta::Service::AnswerCall { call } => { let _: (ConnectionId,) = (call,); }
        lyncpin::csta::Service::ClearConnection { connection, reason } => { let _: (ConnectionId, Option<String>) = (connection, reason); }
        lyncpin::csta::Service::ClearCall { call } => { let _: (ConnectionId,) = (call,); }
        lyncpin::csta::Service::HoldCall { call } => { let _: (ConnectionId,) = (call,); }
        lyncpin::csta::Service::RetrieveCall { call } => { let _: (ConnectionId,) = (call,); }
        lyncpin::csta::Service::AlternateCall { held, active } => { let _: (ConnectionId, ConnectionId) = (held, active); }
        lyncpin::csta::Service::ReconnectCall { active, held } => { let _: (ConnectionId, ConnectionId) = (active, held); }
        lyncpin::csta::Service::ConsultationCall { existing, consulted, correlator } => { let _: (ConnectionId, String, Option<String>) = (existing, consulted, correlator); }
        lyncpin::csta::Service::TransferCall { held, active } => { let _: (ConnectionId, ConnectionId) = (held, active); }
        lyncpin::csta::Service::SingleStepTransferCall { active, to } => { let _: (ConnectionId, String) = (active, to); }
        lyncpin::csta::Service::DeflectCall { call, to } => { let _: (ConnectionId, String) = (call, to); }
        lyncpin::csta::Service::ConferenceCall { held, active } => { let _: (ConnectionId, ConnectionId) = (held, active); }
        lyncpin::csta::Service::SingleStepConferenceCall { active, join, participation } => { let _: (ConnectionId, String, Option<String>) = (active, join, participation); }
        lyncpin::csta::Service::GenerateDigits { connection, characters } => { let _: (ConnectionId, String) = (connection, characters); }
        lyncpin::csta::Service::SetForwarding { device, forwarding_type, activate, to } => { let _: (String, String, bool, Option<String>) = (device, forwarding_type, activate, to); }
        lyncpin::csta::Service::GetForwarding { device } => { let _: (String,) = (device,); }
        lyncpin::csta::Service::SetDoNotDisturb { device, on } => { let _: (String, bool) = (device, on); }
        lyncpin::csta::Service::GetDoNotDisturb { device } => { let _: (String,) = (device,); }
        lyncpin::csta::Service::SnapshotDevice { device } => { let _: (String,) = (device,); }
        lyncpin::csta::Service::SnapshotCall { call } => { let _: (ConnectionId,) = (call,); }
        lyncpin::csta::Service::SetMessageWaitingIndicator { device, on } => { let _: (String, bool) = (device, on); }
        lyncpin::csta::Service::GetMessageWaitingIndicator { device } => { let _: (String,) = (device,); }
    } }
    fn name(it: &lyncpin::csta::Service) -> &'static str { lyncpin::csta::Service::name(it) }
    fn for_each_connection_mut(it: &mut lyncpin::csta::Service, visit: impl FnMut(&mut ConnectionId)) { lyncpin::csta::Service::for_each_connection_mut(it, visit) }
    fn for_each_device_mut(it: &mut lyncpin::csta::Service, visit: impl FnMut(&mut String)) { lyncpin::csta::Service::for_each_device_mut(it, visit) }
    fn changes_world(it: &lyncpin::csta::Service) -> bool { lyncpin::csta::Service::changes_world(it) }
    fn is_question(it: &lyncpin::csta::Service) -> bool { lyncpin::csta::Service::is_question(it) }
    fn traits<'de>(it: lyncpin::csta::Service) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: XmlError) { match it {
        XmlError::TooLarge { bytes } => { let _: (usize,) = (bytes,); }
        XmlError::NotUtf8 { at } => { let _: (usize,) = (at,); }
        XmlError::Encoding { at } => { let _: (usize,) = (at,); }
        XmlError::Declaration { at } => { let _: (usize,) = (at,); }
        XmlError::Doctype { at } => { let _: (usize,) = (at,); }
        XmlError::Character { at } => { let _: (usize,) = (at,); }
        XmlError::Reference { at } => { let _: (usize,) = (at,); }
        XmlError::Name { at } => { let _: (usize,) = (at,); }
        XmlError::Attribute { at } => { let _: (usize,) = (at,); }
        XmlError::TooManyAttributes { at } => { let _: (usize,) = (at,); }
        XmlError::TooDeep { at } => { let _: (usize,) = (at,); }
        XmlError::Comment { at } => { let _: (usize,) = (at,); }
        XmlError::Mismatched { at } => { let _: (usize,) = (at,); }
        XmlError::Unclosed { at } => { let _: (usize,) = (at,); }
        XmlError::NoRoot { at } => { let _: (usize,) = (at,); }
        XmlError::SecondRoot { at } => { let _: (usize,) = (at,); }
        XmlError::OutsideRoot { at } => { let _: (usize,) = (at,); }
        XmlError::Missing { root, child, namespace } => { let _: (String, &'static str, Namespace) = (root, child, namespace); }
        XmlError::Invalid { root, child, namespace } => { let _: (String, &'static str, Namespace) = (root, child, namespace); }
    } }
    fn as_bad_parameter<'this>(it: &'this XmlError) -> Option<(&'this str, &'this Namespace)> { XmlError::as_bad_parameter(it) }
    fn at(it: &XmlError) -> Option<usize> { XmlError::at(it) }
    fn traits(it: XmlError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn decode(body: &[u8]) -> Result<Document, XmlError> { lyncpin::csta::decode(body) } };
const _: () = { fn encode(payload: &Payload, namespace: &str) -> Vec<u8> { lyncpin::csta::encode(payload, namespace) } };
const _: () = { fn namespace(name: &str) -> Namespace { lyncpin::csta::namespace(name) } };
use lyncpin::csta::tree as _;
const _: () = {
    fn name<'t, 'a>(it: Element<'t, 'a>) -> &'a str { <Element<'t, 'a>>::name(it) }
    fn children<'t, 'a>(it: Element<'t, 'a>) -> impl Iterator<Item = Element<'t, 'a>> { <Element<'t, 'a>>::children(it) }
    fn child<'t, 'a>(it: Element<'t, 'a>, name: &str) -> Option<Element<'t, 'a>> { <Element<'t, 'a>>::child(it, name) }
    fn descendant<'t, 'a>(it: Element<'t, 'a>, name: &str) -> Option<Element<'t, 'a>> { <Element<'t, 'a>>::descendant(it, name) }
    fn attribute<'t, 'a>(it: Element<'t, 'a>, name: &str) -> Option<Cow<'a, str>> { <Element<'t, 'a>>::attribute(it, name) }
    fn text<'t, 'a>(it: Element<'t, 'a>) -> Cow<'t, str> { <Element<'t, 'a>>::text(it) }
    fn token<'t, 'a>(it: Element<'t, 'a>) -> Cow<'t, str> { <Element<'t, 'a>>::token(it) }
    fn traits<'t, 'a>(it: Element<'t, 'a>) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn parse<'a>(body: &'a [u8]) -> Result<Tree<'a>, XmlError> { <Tree<'a>>::parse(body) }
    fn parse_within<'a>(body: &'a [u8], bytes_max: usize) -> Result<Tree<'a>, XmlError> { <Tree<'a>>::parse_within(body, bytes_max) }
    fn root<'a, 'this>(it: &'this Tree<'a>) -> Element<'this, 'a> { <Tree<'a>>::root(it) }
    fn namespace<'a, 'this>(it: &'this Tree<'a>) -> &'this str { <Tree<'a>>::namespace(it) }
    fn traits<'a>(it: Tree<'a>) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn is_character(character: char) -> bool { lyncpin::csta::tree::is_character(character) } };
const _: () = { fn is_name(name: &str) -> bool { lyncpin::csta::tree::is_name(name) } };
use lyncpin::csta::writer as _;
const _: () = {
    fn document(root: &str, namespace: &str, fill: impl FnOnce(&mut Writer)) -> Vec<u8> { Writer::document(root, namespace, fill) }
    fn fragment(fill: impl FnOnce(&mut Writer)) -> Vec<u8> { Writer::fragment(fill) }
    fn element(it: &mut Writer, name: &str, fill: impl FnOnce(&mut Writer)) { Writer::element(it, name, fill) }
    fn declared(it: &mut Writer, name: &str, attribute: &str, namespace: &str, fill: impl FnOnce(&mut Writer)) { Writer::declared(it, name, attribute, namespace, fill) }
    fn tagged(it: &mut Writer, name: &str, attributes: &[(&str, &str)], fill: impl FnOnce(&mut Writer)) { Writer::tagged(it, name, attributes, fill) }
    fn text(it: &mut Writer, name: &str, text: &str) { Writer::text(it, name, text) }
    fn text_if(it: &mut Writer, name: &str, text: Option<&str>) { Writer::text_if(it, name, text) }
    fn flag(it: &mut Writer, name: &str, on: bool) { Writer::flag(it, name, on) }
    fn empty(it: &mut Writer, name: &str) { Writer::empty(it, name) }
    fn escaped(it: &mut Writer, text: &str) { Writer::escaped(it, text) }
    fn traits(it: Writer) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cti as _;
const _: () = {
    fn alias(it: BoxedStream) { let _: Box<dyn ByteStream> = it; }
    fn other_path(it: lyncpin::cti::connector::BoxedStream) -> BoxedStream { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + AsyncRead + AsyncWrite + Unpin + Send where This: ByteStream { it }
    fn as_object<This>(it: &This) -> &dyn ByteStream where This: ByteStream { it }
    fn other_path(it: impl lyncpin::cti::connector::ByteStream) -> impl lyncpin::cti::ByteStream { it }
    fn traits<T>(it: T) -> impl ByteStream where T: AsyncRead + AsyncWrite + Unpin + Send { it }
};
const _: () = {
    fn alias(it: Connecting) { let _: Pin<Box<dyn Future<Output = std::io::Result<BoxedStream>> + Send>> = it; }
    fn other_path(it: lyncpin::cti::connector::Connecting) -> Connecting { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: lyncpin::cti::Connector { it }
    fn as_object<This>(it: &This) -> &dyn lyncpin::cti::Connector where This: lyncpin::cti::Connector { it }
    fn connect<This>(it: &This, address: &CtiAddress) -> Connecting where This: lyncpin::cti::Connector { <This as lyncpin::cti::Connector>::connect(it, address) }
    fn forget_refusals<This>(it: &This) where This: lyncpin::cti::Connector { <This as lyncpin::cti::Connector>::forget_refusals(it) }
    struct Least<Own>(Own);
    impl<Own> lyncpin::cti::Connector for Least<Own> where Self: Send + Sync {
        fn connect(self: &Self, _: &CtiAddress) -> Connecting { any() }
    }
    struct Most<Own>(Own);
    impl<Own> lyncpin::cti::Connector for Most<Own> where Self: Send + Sync {
        fn connect(self: &Self, _: &CtiAddress) -> Connecting { any() }
        fn forget_refusals(self: &Self) { any() }
    }
    fn other_path(it: impl lyncpin::cti::connector::Connector) -> impl lyncpin::cti::Connector { it }
    fn traits<F>(it: F) -> impl lyncpin::cti::Connector where F: Fn(&CtiAddress) -> Connecting + Send + Sync { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send where This: Driver { it }
    fn as_object<This>(it: &This) -> &dyn Driver where This: Driver { it }
    fn connected<This>(it: &mut This) where This: Driver { <This as Driver>::connected(it) }
    fn received<This>(it: &mut This, bytes: &[u8], now: Moment) -> Result<Vec<Output>, LinkBroken> where This: Driver { <This as Driver>::received(it, bytes, now) }
    fn send_own<This>(it: &mut This, request: LinkRequest, now: Moment) -> Result<Vec<Output>, EncodeError> where This: Driver { <This as Driver>::send_own(it, request, now) }
    fn send<This>(it: &mut This, ticket: Ticket, service: &lyncpin::csta::Service, now: Moment) -> Result<Vec<Output>, EncodeError> where This: Driver { <This as Driver>::send(it, ticket, service, now) }
    fn abandon<This>(it: &mut This, ticket: Ticket, now: Moment) where This: Driver { <This as Driver>::abandon(it, ticket, now) }
    fn ask_centre<This>(it: &mut This, ask: CentreAsk, now: Moment) -> Vec<Output> where This: Driver { <This as Driver>::ask_centre(it, ask, now) }
    fn take_warnings<This>(it: &mut This) -> Vec<String> where This: Driver { <This as Driver>::take_warnings(it) }
    fn take_changed_faults<This>(it: &mut This) -> Option<Vec<CentreFault>> where This: Driver { <This as Driver>::take_changed_faults(it) }
    fn take_status_ids<This>(it: &mut This) -> Option<Vec<String>> where This: Driver { <This as Driver>::take_status_ids(it) }
    fn deadline<This>(it: &This) -> Option<Moment> where This: Driver { <This as Driver>::deadline(it) }
    fn tick<This>(it: &mut This, now: Moment) -> Result<Vec<Output>, LinkBroken> where This: Driver { <This as Driver>::tick(it, now) }
    struct Least<Own>(Own);
    impl<Own> Driver for Least<Own> where Self: Send {
        fn connected(self: &mut Self) { any() }
        fn received(self: &mut Self, _: &[u8], _: Moment) -> Result<Vec<Output>, LinkBroken> { any() }
        fn send_own(self: &mut Self, _: LinkRequest, _: Moment) -> Result<Vec<Output>, EncodeError> { any() }
        fn send(self: &mut Self, _: Ticket, _: &lyncpin::csta::Service, _: Moment) -> Result<Vec<Output>, EncodeError> { any() }
        fn abandon(self: &mut Self, _: Ticket, _: Moment) { any() }
    }
    struct Most<Own>(Own);
    impl<Own> Driver for Most<Own> where Self: Send {
        fn connected(self: &mut Self) { any() }
        fn received(self: &mut Self, _: &[u8], _: Moment) -> Result<Vec<Output>, LinkBroken> { any() }
        fn send_own(self: &mut Self, _: LinkRequest, _: Moment) -> Result<Vec<Output>, EncodeError> { any() }
        fn send(self: &mut Self, _: Ticket, _: &lyncpin::csta::Service, _: Moment) -> Result<Vec<Output>, EncodeError> { any() }
        fn abandon(self: &mut Self, _: Ticket, _: Moment) { any() }
        fn ask_centre(self: &mut Self, _: CentreAsk, _: Moment) -> Vec<Output> { any() }
        fn take_warnings(self: &mut Self) -> Vec<String> { any() }
        fn take_changed_faults(self: &mut Self) -> Option<Vec<CentreFault>> { any() }
        fn take_status_ids(self: &mut Self) -> Option<Vec<String>> { any() }
        fn deadline(self: &Self) -> Option<Moment> { any() }
        fn tick(self: &mut Self, _: Moment) -> Result<Vec<Output>, LinkBroken> { any() }
    }
    fn other_path(it: impl lyncpin::cti::driver::Driver) -> impl lyncpin::cti::Driver { it }
};
const _: () = {
    fn variants(it: EncodeError) { match it {
        EncodeError::TooLong(field0) => { let _: (lyncpin::cti::csta::frame::TooLong,) = (field0,); }
        EncodeError::NoInvokeId(field0) => { let _: (NoInvokeId,) = (field0,); }
        EncodeError::DevicesFull => {}
        EncodeError::NoSession => {}
    } }
    fn other_path(it: lyncpin::cti::driver::EncodeError) -> EncodeError { it }
    fn other_path_2(it: lyncpin::cti::Unsayable) -> EncodeError { it }
    fn other_path_3(it: lyncpin::cti::driver::Unsayable) -> EncodeError { it }
    fn traits(it: EncodeError) -> impl Clone + Eq + PartialEq + From<lyncpin::cti::csta::frame::TooLong> + From<NoInvokeId> + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LinkBroken) { match it {
        LinkBroken::Frame(field0) => { let _: (lyncpin::cti::csta::frame::FrameError,) = (field0,); }
        LinkBroken::Block(field0) => { let _: (BlockError,) = (field0,); }
        LinkBroken::Line(field0) => { let _: (LineError,) = (field0,); }
        LinkBroken::Unreadable => {}
        LinkBroken::EncodeError(field0) => { let _: (EncodeError,) = (field0,); }
    } }
    fn other_path(it: lyncpin::cti::driver::LinkBroken) -> LinkBroken { it }
    fn traits(it: LinkBroken) -> impl Clone + Eq + PartialEq + From<EncodeError> + From<BlockError> + From<lyncpin::cti::csta::frame::FrameError> + From<LineError> + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LinkFailed) { match it {
        LinkFailed::NotSent => {}
        LinkFailed::Lost => {}
        LinkFailed::TimedOut => {}
    } }
    fn other_path(it: lyncpin::machine::service_request::LinkFailed) -> LinkFailed { it }
    fn other_path_2(it: lyncpin::machine::ask::LinkFailed) -> LinkFailed { it }
    fn traits<'de>(it: LinkFailed) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Output) { match it {
        Output::Received(field0) => { let _: (lyncpin::machine::link::Received,) = (field0,); }
        Output::Write(field0) => { let _: (Vec<u8>,) = (field0,); }
        Output::WriteFor { ticket, bytes } => { let _: (Ticket, Vec<u8>) = (ticket, bytes); }
        Output::WriteToAct(field0) => { let _: (Vec<u8>,) = (field0,); }
        Output::EventUnreadable { xref, what } => { let _: (Option<String>, lyncpin::machine::link::Unreadable) = (xref, what); }
        Output::Phones { phones, is_all } => { let _: (Vec<NamedPhone>, bool) = (phones, is_all); }
        Output::Advise(field0) => { let _: (&'static str,) = (field0,); }
        Output::Centre(field0) => { let _: (CentreReport,) = (field0,); }
    } }
    fn other_path(it: lyncpin::cti::driver::Output) -> Output { it }
    fn other_path_2(it: lyncpin::cti::In) -> Output { it }
    fn other_path_3(it: lyncpin::cti::driver::In) -> Output { it }
    fn traits(it: Output) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Registration) { let Registration { system, driver, connector } = it; let _: (PhoneSystem, fn(&Cti, &Secret) -> Box<dyn Driver>, Option<fn(&Cti, Arc<dyn lyncpin::cti::Connector>) -> Arc<dyn lyncpin::cti::Connector>>) = (system, driver, connector); }
    fn traits(it: Registration) -> impl Collect + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ServiceId) { let ServiceId(field0) = it; let _: (u64,) = (field0,); }
    fn other_path(it: lyncpin::machine::service_request::ServiceId) -> ServiceId { it }
    fn other_path_2(it: lyncpin::cti::AskId) -> ServiceId { it }
    fn other_path_3(it: lyncpin::machine::ask::AskId) -> ServiceId { it }
    fn traits<'de>(it: ServiceId) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: u32 = const { lyncpin::cti::UNREADABLE_IN_A_ROW_MAX }; }
    fn constant_2() { let _: u32 = const { lyncpin::cti::driver::UNREADABLE_IN_A_ROW_MAX }; }
};
use lyncpin::cti::address as _;
use lyncpin::cti::app_session as _;
use lyncpin::cti::asterisk as _;
const _: () = {
    fn new(link: &Cti, password: &Secret) -> AsteriskDriver { AsteriskDriver::new(link, password) }
    fn traits(it: AsteriskDriver) -> impl Driver + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: PhoneSystem = const { lyncpin::cti::asterisk::SYSTEM }; } };
use lyncpin::cti::asterisk::block as _;
const _: () = {
    fn new(name: &str) -> Action { Action::new(name) }
    fn with(it: Action, key: &str, value: &str) -> Action { Action::with(it, key, value) }
    fn written(it: Action, id: &str) -> Vec<u8> { Action::written(it, id) }
    fn traits(it: Action) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::cti::asterisk::block::BLOCK_BYTES_MAX }; } };
const _: () = {
    fn fields<'this>(it: &'this Block) -> impl Iterator<Item = (&'this str, &'this str)> { Block::fields(it) }
    fn get<'this>(it: &'this Block, key: &str) -> &'this str { Block::get(it, key) }
    fn variable<'this>(it: &'this Block, name: &str) -> &'this str { Block::variable(it, name) }
    fn traits(it: Block) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: BlockError) { match it {
        BlockError::Banner => {}
        BlockError::TooLong => {}
    } }
    fn traits(it: BlockError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn received(it: &mut BlockReader, bytes: &[u8]) -> Result<Vec<Block>, BlockError> { BlockReader::received(it, bytes) }
    fn held_bytes(it: &BlockReader) -> usize { BlockReader::held_bytes(it) }
    fn traits(it: BlockReader) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cti::centre as _;
const _: () = {
    fn fields(it: CentreAccount) { let CentreAccount { user, kind } = it; let _: (Arc<str>, UserType) = (user, kind); }
    fn traits<'de>(it: CentreAccount) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: CentreAsk) { match it {
        CentreAsk::Follow => {}
        CentreAsk::SetStatus { device, status } => { let _: (Arc<str>, String) = (device, status); }
    } }
    fn traits(it: CentreAsk) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: CentreBoard) { let CentreBoard { is_read, .. } = it; let _: (bool,) = (is_read,); }
    fn new(is_read: bool) -> CentreBoard { CentreBoard::new(is_read) }
    fn put(it: &CentreBoard, system: Option<Arc<str>>, news: CentreReport) { CentreBoard::put(it, system, news) }
    fn take(it: &CentreBoard) -> Vec<(Phone, CentreReport)> { CentreBoard::take(it) }
    async fn changed(it: &CentreBoard) { spawnable(CentreBoard::changed(it)).await }
    fn traits(it: CentreBoard) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: CentreFault) { let CentreFault { name, text, remedy } = it; let _: (&'static str, String, &'static str) = (name, text, remedy); }
    fn traits(it: CentreFault) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: CentreReport) { match it {
        CentreReport::Shown { device, account, status } => { let _: (Arc<str>, CentreAccount, CentreStatus) = (device, account, status); }
        CentreReport::Gone { device } => { let _: (Arc<str>,) = (device,); }
        CentreReport::NotSet { device, status, why } => { let _: (Arc<str>, String, String) = (device, status, why); }
    } }
    fn device<'this>(it: &'this CentreReport) -> &'this Arc<str> { CentreReport::device(it) }
    fn traits(it: CentreReport) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Phone) { let _: (Option<Arc<str>>, Arc<str>) = it; } };
const _: () = { fn connector(link: &Cti, network: Arc<dyn lyncpin::cti::Connector>) -> Arc<dyn lyncpin::cti::Connector> { lyncpin::cti::connector(link, network) } };
use lyncpin::cti::connector as _;
use lyncpin::cti::csta as _;
const _: () = {
    fn other_path(it: lyncpin::cti::csta_tcp::CstaTcp) -> CstaDriver { it }
    fn new(link: &Cti) -> CstaDriver { CstaDriver::new(link) }
    fn traits(it: CstaDriver) -> impl Driver + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: PhoneSystem = const { lyncpin::cti::csta::SYSTEM }; } };
use lyncpin::cti::csta::app_session as _;
const _: () = {
    fn constant() { let _: &'static str = const { lyncpin::cti::csta::app_session::AVAYA }; }
    fn constant_2() { let _: &'static str = const { lyncpin::cti::app_session::AVAYA }; }
};
const _: () = {
    fn variants(it: AppSession) { match it {
        AppSession::Start { application_id, login, protocol_versions, duration_s } => { let _: (String, Option<LoginInfo>, Vec<String>, u32) = (application_id, login, protocol_versions, duration_s); }
        AppSession::Started { session_id, protocol_version, duration_s } => { let _: (String, String, u32) = (session_id, protocol_version, duration_s); }
        AppSession::StartRefused(field0) => { let _: (LoginRefusal,) = (field0,); }
        AppSession::ResetTimer { session_id, duration_s } => { let _: (String, u32) = (session_id, duration_s); }
        AppSession::TimerReset { duration_s } => { let _: (u32,) = (duration_s,); }
        AppSession::ResetRefused { reason } => { let _: (String,) = (reason,); }
        AppSession::Stop { session_id } => { let _: (String,) = (session_id,); }
        AppSession::Stopped => {}
        AppSession::StopRefused { reason } => { let _: (String,) = (reason,); }
        AppSession::Terminated { session_id, reason } => { let _: (String, String) = (session_id, reason); }
    } }
    fn other_path(it: lyncpin::cti::app_session::AppSession) -> AppSession { it }
    fn is_response(it: &AppSession) -> bool { AppSession::is_response(it) }
    fn traits(it: AppSession) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoginInfo) { let LoginInfo { user_name, password, cleanup_delay_s, session_id } = it; let _: (String, String, u32, String) = (user_name, password, cleanup_delay_s, session_id); }
    fn other_path(it: lyncpin::cti::app_session::LoginInfo) -> LoginInfo { it }
    fn traits(it: LoginInfo) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: &'static str = const { lyncpin::cti::csta::app_session::NAMESPACE }; }
    fn constant_2() { let _: &'static str = const { lyncpin::cti::app_session::NAMESPACE }; }
};
const _: () = {
    fn read(body: &[u8]) -> Result<Option<AppSession>, XmlError> { lyncpin::cti::csta::app_session::read(body) }
    fn read_2(body: &[u8]) -> Result<Option<AppSession>, XmlError> { lyncpin::cti::app_session::read(body) }
};
const _: () = {
    fn write(document: &AppSession) -> Vec<u8> { lyncpin::cti::csta::app_session::write(document) }
    fn write_2(document: &AppSession) -> Vec<u8> { lyncpin::cti::app_session::write(document) }
};
use lyncpin::cti::csta::frame as _;
const _: () = {
    fn constant() { let _: u16 = const { lyncpin::cti::csta::frame::EVENT_ID }; }
    fn constant_2() { let _: u16 = const { lyncpin::cti::frame::EVENT_ID }; }
};
const _: () = {
    fn constant() { let _: usize = const { lyncpin::cti::csta::frame::FRAME_BYTES_MAX }; }
    fn constant_2() { let _: usize = const { lyncpin::cti::frame::FRAME_BYTES_MAX }; }
};
const _: () = {
    fn fields(it: lyncpin::cti::csta::frame::Frame) { let lyncpin::cti::csta::frame::Frame { invoke, body } = it; let _: (u16, Vec<u8>) = (invoke, body); }
    fn other_path(it: lyncpin::cti::frame::Frame) -> lyncpin::cti::csta::frame::Frame { it }
    fn traits(it: lyncpin::cti::csta::frame::Frame) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cti::csta::frame::FrameError) { match it {
        lyncpin::cti::csta::frame::FrameError::Version { found } => { let _: (u16,) = (found,); }
        lyncpin::cti::csta::frame::FrameError::Length { found } => { let _: (u16,) = (found,); }
        lyncpin::cti::csta::frame::FrameError::InvokeId { found } => { let _: ([u8; 4],) = (found,); }
    } }
    fn other_path(it: lyncpin::cti::frame::FrameError) -> lyncpin::cti::csta::frame::FrameError { it }
    fn traits(it: lyncpin::cti::csta::frame::FrameError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::cti::frame::FrameReader) -> FrameReader { it }
    fn received(it: &mut FrameReader, bytes: &[u8]) -> Result<Vec<lyncpin::cti::csta::frame::Frame>, lyncpin::cti::csta::frame::FrameError> { FrameReader::received(it, bytes) }
    fn held_bytes(it: &FrameReader) -> usize { FrameReader::held_bytes(it) }
    fn traits(it: FrameReader) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: usize = const { lyncpin::cti::csta::frame::HEADER_BYTES }; }
    fn constant_2() { let _: usize = const { lyncpin::cti::frame::HEADER_BYTES }; }
};
const _: () = {
    fn constant() { let _: u16 = const { lyncpin::cti::csta::frame::REQUEST_ID_MAX }; }
    fn constant_2() { let _: u16 = const { lyncpin::cti::frame::REQUEST_ID_MAX }; }
};
const _: () = {
    fn constant() { let _: u16 = const { lyncpin::cti::csta::frame::REQUEST_ID_MIN }; }
    fn constant_2() { let _: u16 = const { lyncpin::cti::frame::REQUEST_ID_MIN }; }
};
const _: () = {
    fn fields(it: lyncpin::cti::csta::frame::TooLong) { let lyncpin::cti::csta::frame::TooLong { body_bytes } = it; let _: (usize,) = (body_bytes,); }
    fn other_path(it: lyncpin::cti::frame::TooLong) -> lyncpin::cti::csta::frame::TooLong { it }
    fn traits(it: lyncpin::cti::csta::frame::TooLong) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn encode(invoke: u16, body: &[u8]) -> Result<Vec<u8>, lyncpin::cti::csta::frame::TooLong> { lyncpin::cti::csta::frame::encode(invoke, body) }
    fn encode_2(invoke: u16, body: &[u8]) -> Result<Vec<u8>, lyncpin::cti::csta::frame::TooLong> { lyncpin::cti::frame::encode(invoke, body) }
};
use lyncpin::cti::csta::invoke as _;
const _: () = {
    fn other_path<P>(it: lyncpin::cti::invoke::InvokeTable<P>) -> InvokeTable<P> { it }
    fn open<P>(it: &mut InvokeTable<P>, purpose: P, now: Moment) -> Result<u16, NoInvokeId> { <InvokeTable<P>>::open(it, purpose, now) }
    fn answered<P>(it: &mut InvokeTable<P>, invoke: u16) -> Option<P> { <InvokeTable<P>>::answered(it, invoke) }
    fn abandon<P>(it: &mut InvokeTable<P>, now: Moment, is_meant: impl Fn(&P) -> bool) { <InvokeTable<P>>::abandon(it, now, is_meant) }
    fn open_count<P>(it: &InvokeTable<P>) -> usize { <InvokeTable<P>>::open_count(it) }
    fn traits<P>(it: InvokeTable<P>) -> impl Default { it }
    fn traits_2<P>(it: InvokeTable<P>) -> impl Debug where P: Debug { it }
    fn traits_3<P>(it: InvokeTable<P>) -> impl Send where P: Send { it }
    fn traits_4<P>(it: InvokeTable<P>) -> impl Sync where P: Sync { it }
    fn traits_5<P>(it: InvokeTable<P>) -> impl Unpin where P: Unpin { it }
    fn traits_6<P>(it: InvokeTable<P>) -> impl RefUnwindSafe where P: RefUnwindSafe { it }
    fn traits_7<P>(it: InvokeTable<P>) -> impl UnwindSafe where P: UnwindSafe { it }
};
const _: () = {
    fn fields(it: NoInvokeId) { let NoInvokeId = it; }
    fn other_path(it: lyncpin::cti::invoke::NoInvokeId) -> NoInvokeId { it }
    fn traits(it: NoInvokeId) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: u64 = const { lyncpin::cti::csta::invoke::QUARANTINE_MS }; }
    fn constant_2() { let _: u64 = const { lyncpin::cti::invoke::QUARANTINE_MS }; }
};
use lyncpin::cti::csta_tcp as _;
use lyncpin::cti::dmcc as _;
const _: () = {
    fn other_path(it: lyncpin::cti::dmcc::Dmcc) -> DmccDriver { it }
    fn new(link: &Cti, password: &Secret) -> DmccDriver { DmccDriver::new(link, password) }
    fn traits(it: DmccDriver) -> impl Driver + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: PhoneSystem = const { lyncpin::cti::dmcc::SYSTEM }; } };
const _: () = { fn driver(link: &Cti, password: &Secret) -> Box<dyn Driver> { lyncpin::cti::driver(link, password) } };
use lyncpin::cti::driver as _;
use lyncpin::cti::frame as _;
use lyncpin::cti::icws as _;
const _: () = {
    fn new(path: PathBuf) -> Accounts { Accounts::new(path) }
    fn check(it: &Accounts) -> Result<(), AccountsError> { Accounts::check(it) }
    fn of(it: &Accounts, device: &str) { let _: Result<Option<_>, AccountsError> = Accounts::of(it, device); }
    fn people(it: &Accounts) -> Result<BTreeMap<Arc<str>, CentreAccount>, AccountsError> { Accounts::people(it) }
    fn traits(it: Accounts) -> impl Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn variants(it: AccountsError) { match it {
        AccountsError::File(field0) => { let _: (Error,) = (field0,); }
        AccountsError::TooLarge => {}
        AccountsError::NotText(field0) => { let _: (NotText,) = (field0,); }
        AccountsError::Row(field0) => { let _: (u64,) = (field0,); }
        AccountsError::Encoding(field0) => { let _: (u64,) = (field0,); }
    } }
    fn traits(it: AccountsError) -> impl From<NotText> + From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(link: &Cti, network: Arc<dyn lyncpin::cti::Connector>) -> HttpConnector { HttpConnector::new(link, network) }
    fn traits(it: HttpConnector) -> impl lyncpin::cti::Connector + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(link: &Cti) -> IcwsDriver { IcwsDriver::new(link) }
    fn traits(it: IcwsDriver) -> impl Driver + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cti::icws::Refusal) { match it {
        lyncpin::cti::icws::Refusal::AccountNotFound => {}
        lyncpin::cti::icws::Refusal::LogInRefused => {}
        lyncpin::cti::icws::Refusal::StationNotFound => {}
        lyncpin::cti::icws::Refusal::StationRefused => {}
        lyncpin::cti::icws::Refusal::NoClientLicense => {}
        lyncpin::cti::icws::Refusal::StationInUseByAnotherUser => {}
        lyncpin::cti::icws::Refusal::UserOnAnotherStation => {}
    } }
    fn ALL() { let _: [lyncpin::cti::icws::Refusal; 7] = const { lyncpin::cti::icws::Refusal::ALL }; }
    fn name(it: lyncpin::cti::icws::Refusal) -> &'static str { lyncpin::cti::icws::Refusal::name(it) }
    fn named(name: &str) -> Option<lyncpin::cti::icws::Refusal> { lyncpin::cti::icws::Refusal::named(name) }
    fn advice(it: lyncpin::cti::icws::Refusal) -> &'static str { lyncpin::cti::icws::Refusal::advice(it) }
    fn failure(it: lyncpin::cti::icws::Refusal) -> Failure { lyncpin::cti::icws::Refusal::failure(it) }
    fn of_station(status: u16, body: &Value) -> Option<lyncpin::cti::icws::Refusal> { lyncpin::cti::icws::Refusal::of_station(status, body) }
    fn of_licence(status: u16, body: &Value) -> Option<lyncpin::cti::icws::Refusal> { lyncpin::cti::icws::Refusal::of_licence(status, body) }
    fn traits(it: lyncpin::cti::icws::Refusal) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: PhoneSystem = const { lyncpin::cti::icws::SYSTEM }; } };
use lyncpin::cti::icws::sse as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::cti::icws::sse::EVENT_BYTES_MAX }; } };
const _: () = {
    fn variants(it: lyncpin::cti::icws::sse::Event) { match it {
        lyncpin::cti::icws::sse::Event::Data(field0) => { let _: (String,) = (field0,); }
        lyncpin::cti::icws::sse::Event::Comment => {}
    } }
    fn traits(it: lyncpin::cti::icws::sse::Event) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn received(it: &mut EventReader, bytes: &[u8]) -> Result<Vec<lyncpin::cti::icws::sse::Event>, lyncpin::cti::icws::sse::TooLong> { EventReader::received(it, bytes) }
    fn traits(it: EventReader) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cti::icws::sse::TooLong) { let lyncpin::cti::icws::sse::TooLong = it; }
    fn traits(it: lyncpin::cti::icws::sse::TooLong) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::cti::icws::wire as _;
const _: () = {
    fn variants(it: Arrival) { match it {
        Arrival::LoggedIn { body, station, remote_number } => { let _: (Value, Option<String>, Option<String>) = (body, station, remote_number); }
        Arrival::Answer { status, body } => { let _: (u16, Value) = (status, body); }
        Arrival::Message { message } => { let _: (Value,) = (message,); }
        Arrival::Alive => {}
        Arrival::NoAccount => {}
        Arrival::Accounts { accounts } => { let _: (BTreeMap<Arc<str>, CentreAccount>,) = (accounts,); }
        Arrival::Names { phones } => { let _: (Vec<NamedPhone>,) = (phones,); }
        Arrival::Failed { why } => { let _: (String,) = (why,); }
    } }
    fn traits<'de>(it: Arrival) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::cti::icws::wire::LINE_BYTES_MAX }; } };
const _: () = {
    fn variants(it: LineError) { match it {
        LineError::TooLong => {}
        LineError::NoMessage(field0) => { let _: (usize,) = (field0,); }
    } }
    fn traits(it: LineError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn received(it: &mut LineReader, bytes: &[u8]) -> Result<Vec<lyncpin::cti::icws::wire::Reply>, LineError> { LineReader::received(it, bytes) }
    fn traits(it: LineReader) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Method) { match it {
        Method::Get => {}
        Method::Put => {}
        Method::Post => {}
        Method::Delete => {}
    } }
    fn traits<'de>(it: Method) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cti::icws::wire::Reply) { let lyncpin::cti::icws::wire::Reply { id, arrival } = it; let _: (u64, Arrival) = (id, arrival); }
    fn traits<'de>(it: lyncpin::cti::icws::wire::Reply) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::cti::icws::wire::Request) { let lyncpin::cti::icws::wire::Request { id, session, what } = it; let _: (u64, String, lyncpin::cti::icws::wire::What) = (id, session, what); }
    fn traits<'de>(it: lyncpin::cti::icws::wire::Request) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::cti::icws::wire::What) { match it {
        lyncpin::cti::icws::wire::What::LogIn { host } => { let _: (String,) = (host,); }
        lyncpin::cti::icws::wire::What::Resource { method, path, body } => { let _: (Method, String, Value) = (method, path, body); }
        lyncpin::cti::icws::wire::What::Listen => {}
        lyncpin::cti::icws::wire::What::Accounts => {}
        lyncpin::cti::icws::wire::What::Names => {}
    } }
    fn traits<'de>(it: lyncpin::cti::icws::wire::What) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn segment(text: &str) -> String { lyncpin::cti::icws::wire::segment(text) } };
const _: () = { fn written(message: &impl Serialize) -> Vec<u8> { lyncpin::cti::icws::wire::written(message) } };
use lyncpin::cti::invoke as _;
use lyncpin::directory as _;
const _: () = {
    fn fields(it: Column) { let Column { name, aliases, is_required } = it; let _: (&'static str, &'static [&'static str], bool) = (name, aliases, is_required); }
    fn traits(it: Column) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(config: &Config, plan: Arc<lyncpin::machine::dial_plan::DialPlan>) -> ContactsFile { ContactsFile::new(config, plan) }
    fn look(it: &mut ContactsFile, is_ordered: bool) -> Option<Result<NewContacts, Vec<Problem>>> { ContactsFile::look(it, is_ordered) }
    fn traits(it: ContactsFile) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn open(config: &Config, lines: &Lines) -> Result<(DirectoryWatch, Vec<Problem>), Vec<Problem>> { DirectoryWatch::open(config, lines) }
    fn begin(config: &Config, lines: &Lines, copies: LastGood) -> Result<(DirectoryWatch, Vec<Problem>), Vec<Problem>> { DirectoryWatch::begin(config, lines, copies) }
    fn keeping(it: DirectoryWatch, copies: LastGood) -> (DirectoryWatch, Option<Problem>) { DirectoryWatch::keeping(it, copies) }
    fn current(it: &DirectoryWatch) -> Arc<lyncpin::machine::directory::Directory> { DirectoryWatch::current(it) }
    fn users(it: &DirectoryWatch) -> FileUsers { DirectoryWatch::users(it) }
    fn problems(it: &DirectoryWatch) -> Arc<Vec<Problem>> { DirectoryWatch::problems(it) }
    fn copies<'this>(it: &'this DirectoryWatch) -> Option<&'this LastGood> { DirectoryWatch::copies(it) }
    fn modified_ms(it: &DirectoryWatch) -> Option<u64> { DirectoryWatch::modified_ms(it) }
    fn list(it: &DirectoryWatch) -> UsersList { DirectoryWatch::list(it) }
    fn look(it: &DirectoryWatch) -> Reload { DirectoryWatch::look(it) }
    fn reload(it: &DirectoryWatch) -> Reload { DirectoryWatch::reload(it) }
    async fn run(it: Arc<DirectoryWatch>) { spawnable(DirectoryWatch::run(it)).await }
    fn traits(it: DirectoryWatch) -> impl Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: FileUsers) { let FileUsers { directory, people } = it; let _: (Arc<lyncpin::machine::directory::Directory>, Arc<People>) = (directory, people); }
    fn digest(it: &FileUsers) -> u64 { FileUsers::digest(it) }
    fn traits(it: FileUsers) -> impl Clone + From<Arc<lyncpin::machine::directory::Directory>> + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Import) { let Import { users, problems } = it; let _: (Vec<(Appearance, lyncpin::machine::user_list::Person)>, Vec<Problem>) = (users, problems); }
    fn traits(it: Import) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: Column = const { lyncpin::directory::LINE_COLUMN }; } };
const _: () = {
    fn fields(it: lyncpin::directory::Loaded) { let lyncpin::directory::Loaded { users, warnings } = it; let _: (FileUsers, Vec<Problem>) = (users, warnings); }
    fn traits(it: lyncpin::directory::Loaded) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoadedContacts) { let LoadedContacts { people, warnings } = it; let _: (Vec<(String, Contact)>, Vec<Problem>) = (people, warnings); }
    fn traits(it: LoadedContacts) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn own(voter: &str, is_witness: bool) -> Option<MemoryLimit> { MemoryLimit::own(voter, is_witness) }
    fn traits<'de>(it: MemoryLimit) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::directory::NO_COPY }; } };
const _: () = {
    fn fields(it: NewContacts) { let NewContacts { loaded, modified_ms } = it; let _: (LoadedContacts, u64) = (loaded, modified_ms); }
    fn traits(it: NewContacts) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::directory::PROBLEMS_MAX }; } };
const _: () = {
    fn fields(it: lyncpin::directory::Record) { let lyncpin::directory::Record { line, fields } = it; let _: (usize, Vec<String>) = (line, fields); }
    fn traits(it: lyncpin::directory::Record) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Reload) { match it {
        Reload::Unchanged => {}
        Reload::Settling => {}
        Reload::Loaded { users, warnings } => { let _: (usize, Vec<Problem>) = (users, warnings); }
        Reload::Kept { problems } => { let _: (Vec<Problem>,) = (problems,); }
    } }
    fn traits(it: Reload) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: Column = const { lyncpin::directory::SIP_COLUMN }; } };
const _: () = {
    fn fields<'t>(it: Table<'t>) { let Table { line, separator, .. } = it; let _: (usize, char) = (line, separator); }
    fn open<'t>(text: &'t str, columns: &[Column]) -> Result<Table<'t>, Vec<Problem>> { <Table<'t>>::open(text, columns) }
    fn field<'t>(it: &Table<'t>, column: usize) -> Option<usize> { <Table<'t>>::field(it, column) }
    fn is_alias<'t>(it: &Table<'t>, column: usize) -> bool { <Table<'t>>::is_alias(it, column) }
    fn width<'t>(it: &Table<'t>) -> usize { <Table<'t>>::width(it) }
    fn value<'t, 'r>(it: &Table<'t>, row: &'r lyncpin::directory::Record, column: usize) -> &'r str { <Table<'t>>::value(it, row, column) }
    fn next_row<'t>(it: &mut Table<'t>) -> Option<Result<lyncpin::directory::Record, Problem>> { <Table<'t>>::next_row(it) }
    fn traits<'t>(it: Table<'t>) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: UsersList) { let UsersList { count, digest, is_new } = it; let _: (usize, u64, bool) = (count, digest, is_new); }
    fn traits(it: UsersList) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::directory::active_directory as _;
const _: () = {
    fn new(config: &Config, tls: LoadTls) -> lyncpin::directory::active_directory::ActiveDirectory { lyncpin::directory::active_directory::ActiveDirectory::new(config, tls) }
    fn expect(it: &mut lyncpin::directory::active_directory::ActiveDirectory, users: usize) { lyncpin::directory::active_directory::ActiveDirectory::expect(it, users) }
    fn keep_copies(it: &mut lyncpin::directory::active_directory::ActiveDirectory, copies: LastGood) { lyncpin::directory::active_directory::ActiveDirectory::keep_copies(it, copies) }
    async fn read_contacts(it: &mut lyncpin::directory::active_directory::ActiveDirectory) -> Option<Vec<(String, Contact)>> { spawnable(lyncpin::directory::active_directory::ActiveDirectory::read_contacts(it)).await }
    async fn read(it: &mut lyncpin::directory::active_directory::ActiveDirectory) -> Result<bool, NotRead> { spawnable(lyncpin::directory::active_directory::ActiveDirectory::read(it)).await }
    async fn sees_deleted(it: &mut lyncpin::directory::active_directory::ActiveDirectory) -> bool { spawnable(lyncpin::directory::active_directory::ActiveDirectory::sees_deleted(it)).await }
    fn server<'this>(it: &'this lyncpin::directory::active_directory::ActiveDirectory) -> Option<&'this LdapAddress> { lyncpin::directory::active_directory::ActiveDirectory::server(it) }
    fn users<'this>(it: &'this lyncpin::directory::active_directory::ActiveDirectory) -> impl Iterator<Item = &'this ListedUser> { lyncpin::directory::active_directory::ActiveDirectory::users(it) }
    fn left_out<'this>(it: &'this lyncpin::directory::active_directory::ActiveDirectory) -> impl Iterator<Item = &'this LeftOut> { lyncpin::directory::active_directory::ActiveDirectory::left_out(it) }
    fn traits(it: lyncpin::directory::active_directory::ActiveDirectory) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Cause) { match it {
        Cause::Password { why } => { let _: (String,) = (why,); }
        Cause::Authorities { why } => { let _: (String,) = (why,); }
        Cause::Unreachable { why } => { let _: (String,) = (why,); }
        Cause::TimedOut => {}
        Cause::Lost => {}
        Cause::UnknownIssuer => {}
        Cause::OtherName { names } => { let _: (String,) = (names,); }
        Cause::CertificateExpired => {}
        Cause::Tls { why } => { let _: (String,) = (why,); }
        Cause::NoStartTls { code } => { let _: (u32,) = (code,); }
        Cause::TlsRequired => {}
        Cause::LogOn(field0) => { let _: (LogOn,) = (field0,); }
        Cause::NoRights => {}
        Cause::NoAccountVisible => {}
        Cause::NoBase => {}
        Cause::Filter => {}
        Cause::NoGroup { group } => { let _: (String,) = (group,); }
        Cause::ManyGroups { group } => { let _: (String,) = (group,); }
        Cause::TooMany { max } => { let _: (usize,) = (max,); }
        Cause::Busy => {}
        Cause::Refused { code } => { let _: (u32,) = (code,); }
        Cause::Unreadable => {}
        Cause::WeakSignature => {}
        Cause::OtherDomain { domain } => { let _: (String,) = (domain,); }
    } }
    fn remedy(it: &Cause) -> &'static str { Cause::remedy(it) }
    fn traits(it: Cause) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DomainAccount) { let DomainAccount { id, name, sip, groups } = it; let _: (String, String, Option<String>, BTreeSet<String>) = (id, name, sip, groups); }
    fn traits(it: DomainAccount) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(settings: lyncpin::config::ActiveDirectory, tls: LoadTls) -> DomainAccounts { DomainAccounts::new(settings, tls) }
    async fn sign_in(it: &DomainAccounts, name: &str, password: &Secret, groups: &[String]) -> Result<DomainAccount, NotSignedIn> { spawnable(DomainAccounts::sign_in(it, name, password, groups)).await }
    async fn usable(it: &DomainAccounts, ids: &[String], groups: &[String]) -> Result<Vec<DomainAccount>, NotRead> { spawnable(DomainAccounts::usable(it, ids, groups)).await }
    fn traits(it: DomainAccounts) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: LeftOut) { let LeftOut { user, why } = it; let _: (String, WhyLeftOut) = (user, why); }
    fn traits(it: LeftOut) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LeftOutAccounts) { let LeftOutAccounts { why, remedy, accounts, named } = it; let _: (String, String, usize, Vec<String>) = (why, remedy, accounts, named); }
    fn traits<'de>(it: LeftOutAccounts) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = { fn alias(it: LoadTls) { let _: Arc<dyn Fn() -> Result<Arc<ClientConfig>, String> + Send + Sync> = it; } };
const _: () = {
    fn variants(it: LogOn) { match it {
        LogOn::Wrong => {}
        LogOn::Hours => {}
        LogOn::Machine => {}
        LogOn::PasswordExpired => {}
        LogOn::Disabled => {}
        LogOn::Expired => {}
        LogOn::PasswordMustChange => {}
        LogOn::Locked => {}
    } }
    fn traits(it: LogOn) -> impl Clone + Eq + PartialEq + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: NotRead) { let NotRead(field0) = it; let _: (Vec<(String, Cause)>,) = (field0,); }
    fn remedy(it: &NotRead) -> &'static str { NotRead::remedy(it) }
    fn traits(it: NotRead) -> impl Clone + Eq + PartialEq + Default + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: NotSignedIn) { match it {
        NotSignedIn::Unknown => {}
        NotSignedIn::NoGroup { account } => { let _: (String,) = (account,); }
        NotSignedIn::LogOn { account, why } => { let _: (String, LogOn) = (account, why); }
        NotSignedIn::Down(field0) => { let _: (NotRead,) = (field0,); }
    } }
    fn traits(it: NotSignedIn) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: WhyLeftOut) { match it {
        WhyLeftOut::AccountDisabled => {}
        WhyLeftOut::LyncDisabled => {}
        WhyLeftOut::NoLine => {}
        WhyLeftOut::NoDevice { attribute } => { let _: (String,) = (attribute,); }
        WhyLeftOut::Fault(field0) => { let _: (lyncpin::machine::directory::Fault,) = (field0,); }
        WhyLeftOut::StateHidden => {}
        WhyLeftOut::NotLinked => {}
        WhyLeftOut::NoNumber { attribute } => { let _: (String,) = (attribute,); }
    } }
    fn remedy(it: &WhyLeftOut) -> String { WhyLeftOut::remedy(it) }
    fn traits(it: WhyLeftOut) -> impl Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn attribute_faults(config: &Config) -> Vec<Problem> { lyncpin::directory::active_directory::attribute_faults(config) } };
const _: () = { fn by_reason<'a>(left_out: impl IntoIterator<Item = &'a LeftOut>) -> Vec<LeftOutAccounts> { lyncpin::directory::active_directory::by_reason(left_out) } };
const _: () = { fn filter_fault(config: &Config) -> Option<Problem> { lyncpin::directory::active_directory::filter_fault(config) } };
const _: () = { fn contacts(config: &Config, plan: &lyncpin::machine::dial_plan::DialPlan) -> Result<LoadedContacts, Vec<Problem>> { lyncpin::directory::contacts(config, plan) } };
const _: () = { fn csv_cell(text: &str) -> String { lyncpin::directory::csv_cell(text) } };
const _: () = { fn csv_of<'u>(users: impl IntoIterator<Item = (&'u Appearance, &'u lyncpin::machine::user_list::Person)>) -> String { lyncpin::directory::csv_of(users) } };
const _: () = { fn dial_plan(config: &Config) -> Result<lyncpin::machine::dial_plan::DialPlan, Vec<Problem>> { lyncpin::directory::dial_plan(config) } };
const _: () = { fn dial_plan_at_start(config: &Config, copies: Option<&LastGood>) -> Result<(lyncpin::machine::dial_plan::DialPlan, Vec<Problem>), Vec<Problem>> { lyncpin::directory::dial_plan_at_start(config, copies) } };
const _: () = { fn digest<'a>(entries: impl Iterator<Item = AppearanceRef<'a>>) -> u64 { lyncpin::directory::digest(entries) } };
const _: () = { fn faults_of(appearance: &Appearance) -> Vec<Problem> { lyncpin::directory::faults_of(appearance) } };
const _: () = { fn import(name: &str, bytes: &[u8], users_max: usize) -> Import { lyncpin::directory::import(name, bytes, users_max) } };
const _: () = { fn load(config: &Config, lines: &Lines) -> Result<lyncpin::directory::Loaded, Vec<Problem>> { lyncpin::directory::load(config, lines) } };
use lyncpin::directory::workbook as _;
const _: () = {
    fn fields(it: UsersSheet) { let UsersSheet { table, notes, is_ambiguous, .. } = it; let _: (String, Vec<String>, bool) = (table, notes, is_ambiguous); }
    fn traits<'de>(it: UsersSheet) -> impl Serialize + Deserialize<'de> + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: WorkbookError) { match it {
        WorkbookError::Excel(field0) => { let _: (calamine::Error,) = (field0,); }
        WorkbookError::Zip(field0) => { let _: (ZipError,) = (field0,); }
        WorkbookError::Xml(field0) => { let _: (quick_xml::Error,) = (field0,); }
        WorkbookError::Io(field0) => { let _: (Error,) = (field0,); }
        WorkbookError::TooLarge { sheet } => { let _: (String,) = (sheet,); }
        WorkbookError::Empty => {}
        WorkbookError::OnlyHidden { sheet } => { let _: (String,) = (sheet,); }
        WorkbookError::NoSuchSheet { sheets } => { let _: (Vec<String>,) = (sheets,); }
    } }
    fn is_damaged(it: &WorkbookError) -> bool { WorkbookError::is_damaged(it) }
    fn traits(it: WorkbookError) -> impl From<calamine::Error> + From<quick_xml::Error> + From<Error> + From<ZipError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = { fn shown_number(value: f64, format: &str) -> String { lyncpin::directory::workbook::shown_number(value, format) } };
const _: () = { fn users_of_open_document(xml: &[u8]) -> Result<UsersSheet, WorkbookError> { lyncpin::directory::workbook::users_of_open_document(xml) } };
use lyncpin::gateway as _;
const _: () = {
    fn fields(it: Conversation) { let Conversation { advice, .. } = it; let _: (Option<&'static str>,) = (advice,); }
    async fn begin(config: &Cti) -> Result<Conversation, lyncpin::admin::Trouble> { spawnable(Conversation::begin(config)).await }
    async fn features(it: &mut Conversation) -> Option<Features> { spawnable(Conversation::features(it)).await }
    async fn monitor(it: &mut Conversation, device: &str) -> Result<String, lyncpin::gateway::NotDone> { spawnable(Conversation::monitor(it, device)).await }
    async fn ask(it: &mut Conversation, service: lyncpin::csta::Service) -> Result<Outcome, lyncpin::gateway::NotDone> { spawnable(Conversation::ask(it, service)).await }
    async fn event<T>(it: &mut Conversation, time_max: Duration, select: impl Fn(&lyncpin::csta::Event) -> Option<T>) -> Option<T> { Conversation::event::<T>(it, time_max, select).await }
    async fn end(it: Conversation) { spawnable(Conversation::end(it)).await }
    fn traits(it: Conversation) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    async fn stop(it: Gateway) { spawnable(Gateway::stop(it)).await }
    async fn start(config: Config, users_file: Arc<DirectoryWatch>, options: lyncpin::gateway::Options) -> Result<Gateway, lyncpin::gateway::StartError> { Gateway::start(config, users_file, options).await }
    fn addresses<'this>(it: &'this Gateway) -> &'this [SocketAddr] { Gateway::addresses(it) }
    fn node<'this>(it: &'this Gateway) -> &'this Arc<lyncpin::actor::node::Node> { Gateway::node(it) }
    fn attach(it: &Gateway, stream: Stream, peer: Peer) { Gateway::attach(it, stream, peer) }
    fn backend(it: &Gateway) -> Arc<NodeBackend> { Gateway::backend(it) }
    fn drain(it: &Gateway) { Gateway::drain(it) }
    async fn failed(it: &mut Gateway) { spawnable(Gateway::failed(it)).await }
    fn is_over(it: &Gateway) -> bool { Gateway::is_over(it) }
    fn traits(it: Gateway) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::gateway::NodeDesk) -> NodeBackend { it }
    async fn leave(it: &NodeBackend) -> Result<Done, lyncpin::admin::NotDone> { spawnable(NodeBackend::leave(it)).await }
    async fn threads_answer(it: &NodeBackend) -> bool { spawnable(NodeBackend::threads_answer(it)).await }
    fn phone_systems(it: &NodeBackend) { let _: Result<Arc<_>, lyncpin::admin::NotDone> = NodeBackend::phone_systems(it); }
    fn settings(it: &NodeBackend) { let _: Result<Arc<_>, lyncpin::admin::NotDone> = NodeBackend::settings(it); }
    fn setup(it: &NodeBackend) { let _: Result<Arc<_>, lyncpin::admin::NotDone> = NodeBackend::setup(it); }
    fn webhooks(it: &NodeBackend) { let _: Result<Arc<_>, lyncpin::admin::NotDone> = NodeBackend::webhooks(it); }
    fn traits(it: NodeBackend) -> impl Backend + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin::gateway::NotDone) { match it {
        lyncpin::gateway::NotDone::Refused(field0) => { let _: (Failure,) = (field0,); }
        lyncpin::gateway::NotDone::Failed(field0) => { let _: (LinkFailed,) = (field0,); }
    } }
    fn trouble(it: &lyncpin::gateway::NotDone, phone: &str) -> lyncpin::admin::Trouble { lyncpin::gateway::NotDone::trouble(it, phone) }
    fn is_not_supported(it: &lyncpin::gateway::NotDone) -> bool { lyncpin::gateway::NotDone::is_not_supported(it) }
    fn traits(it: lyncpin::gateway::NotDone) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::gateway::Options) { let lyncpin::gateway::Options { arbiters, connect, cti_connector } = it; let _: (usize, Option<lyncpin::actor::node::Connect>, Option<Arc<dyn lyncpin::cti::Connector>>) = (arbiters, connect, cti_connector); }
    fn traits(it: lyncpin::gateway::Options) -> impl Default + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(records: lyncpin::store::Records) -> SiteAccounts { SiteAccounts::new(records) }
    fn traits(it: SiteAccounts) -> impl AccountStore + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin::gateway::StartError) { match it {
        lyncpin::gateway::StartError::Listen { address, source } => { let _: (String, Error) = (address, source); }
        lyncpin::gateway::StartError::Tls(field0) => { let _: (TlsError,) = (field0,); }
        lyncpin::gateway::StartError::NoLegacyTls => {}
        lyncpin::gateway::StartError::DialPlan(field0) => { let _: (Vec<Problem>,) = (field0,); }
        lyncpin::gateway::StartError::ClusterNode(field0) => { let _: (ClusterNodeError,) = (field0,); }
        lyncpin::gateway::StartError::Store(field0) => { let _: (CommitRefused,) = (field0,); }
        lyncpin::gateway::StartError::Collector(field0) => { let _: (Error,) = (field0,); }
        lyncpin::gateway::StartError::Links(field0) => { let _: (LinkCountRefused,) = (field0,); }
        lyncpin::gateway::StartError::Part(field0) => { let _: (SupervisorNotStarted,) = (field0,); }
    } }
    fn traits(it: lyncpin::gateway::StartError) -> impl From<LinkCountRefused> + From<CommitRefused> + From<ClusterNodeError> + From<SupervisorNotStarted> + From<TlsError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::gateway::StartingDesk) -> StartingBackend { it }
    fn of(config: &Config) -> Arc<StartingBackend> { StartingBackend::of(config) }
    async fn poll_voters(it: &StartingBackend, on_change: impl Fn(&str)) { StartingBackend::poll_voters(it, on_change).await }
    fn traits(it: StartingBackend) -> impl Backend + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::gateway::WitnessDesk) -> WitnessBackend { it }
    fn of(pair: ClusterNode, config: &Config) -> Arc<WitnessBackend> { WitnessBackend::of(pair, config) }
    fn traits(it: WitnessBackend) -> impl Backend + Send + Sync + Unpin { it }
};
const _: () = { fn active_directory(config: &Config) -> lyncpin::directory::active_directory::ActiveDirectory { lyncpin::gateway::active_directory(config) } };
const _: () = { fn block_on<T>(future: impl Future<Output = T>) -> T { lyncpin::gateway::block_on::<T>(future) } };
const _: () = { fn check_certificates(config: &Config) -> Result<(), lyncpin::gateway::StartError> { lyncpin::gateway::check_certificates(config) } };
const _: () = { async fn check_link(link: &Cti, system: Option<String>, phones: impl Iterator<Item = &String>, ring_from: Option<&str>) -> LinkTestView { lyncpin::gateway::check_link(link, system, phones, ring_from).await } };
const _: () = { fn check_pool_certificates(config: &Config) -> Vec<(usize, lyncpin::gateway::StartError)> { lyncpin::gateway::check_pool_certificates(config) } };
const _: () = { fn check_trunk_certificates(config: &Config) -> Result<(), lyncpin::gateway::StartError> { lyncpin::gateway::check_trunk_certificates(config) } };
const _: () = { fn link_tls(link: &Cti) -> Result<Option<ClientTls>, TlsError> { lyncpin::gateway::link_tls(link) } };
const _: () = { fn rules(config: &Config, users: Arc<lyncpin::machine::directory::Directory>, dial_plan: lyncpin::machine::dial_plan::DialPlan, bound_port: u16) -> lyncpin::machine::rules::Rules { lyncpin::gateway::rules(config, users, dial_plan, bound_port) } };
use lyncpin::history as _;
const _: () = {
    fn fields(it: lyncpin::history::Entry) { let lyncpin::history::Entry { at_ms, kind, is_problem, user, by, device, number, name, says, reason } = it; let _: (u64, lyncpin::history::Kind, bool, String, String, String, String, String, String, String) = (at_ms, kind, is_problem, user, by, device, number, name, says, reason); }
    fn new(kind: lyncpin::history::Kind, message: impl Into<String>) -> lyncpin::history::Entry { lyncpin::history::Entry::new(kind, message) }
    fn problem(kind: lyncpin::history::Kind, message: impl Into<String>) -> lyncpin::history::Entry { lyncpin::history::Entry::problem(kind, message) }
    fn traits(it: lyncpin::history::Entry) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<'de>(it: lyncpin::history::Entry) -> impl Deserialize<'de> where lyncpin::history::Entry: Default { it }
};
const _: () = {
    fn variants(it: Figure) { match it {
        Figure::Call => {}
        Figure::Refusal => {}
        Figure::Takeover => {}
        Figure::Switchover => {}
    } }
    fn traits(it: Figure) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn open(config: &lyncpin::config::History, folder: Option<PathBuf>) -> lyncpin::history::History { lyncpin::history::History::open(config, folder) }
    fn calls(it: &lyncpin::history::History) -> CallRecords { lyncpin::history::History::calls(it) }
    fn record(it: &lyncpin::history::History, entry: lyncpin::history::Entry) { lyncpin::history::History::record(it, entry) }
    fn count(it: &lyncpin::history::History, figure: Figure, number: usize) { lyncpin::history::History::count(it, figure, number) }
    fn sample(it: &lyncpin::history::History, sessions: usize) { lyncpin::history::History::sample(it, sessions) }
    fn select(it: &lyncpin::history::History, query: &Query) -> Result<Vec<lyncpin::history::Entry>, String> { lyncpin::history::History::select(it, query) }
    fn points(it: &lyncpin::history::History, span: Span, now_ms: u64) -> Vec<Point> { lyncpin::history::History::points(it, span, now_ms) }
    fn trouble(it: &lyncpin::history::History) -> Option<String> { lyncpin::history::History::trouble(it) }
    fn close(it: &lyncpin::history::History) { lyncpin::history::History::close(it) }
    fn traits(it: lyncpin::history::History) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin::history::Kind) { match it {
        lyncpin::history::Kind::Refusal => {}
        lyncpin::history::Kind::Session => {}
        lyncpin::history::Kind::Call => {}
        lyncpin::history::Kind::Takeover => {}
        lyncpin::history::Kind::Node => {}
        lyncpin::history::Kind::Link => {}
        lyncpin::history::Kind::Change => {}
        lyncpin::history::Kind::Other => {}
    } }
    fn ALL() { let _: [lyncpin::history::Kind; 7] = const { lyncpin::history::Kind::ALL }; }
    fn name(it: lyncpin::history::Kind) -> &'static str { lyncpin::history::Kind::name(it) }
    fn traits<'de>(it: lyncpin::history::Kind) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: Point) { let Point { at_ms, sessions, calls, refusals, takeovers, switchovers } = it; let _: (u64, u64, u64, u64, u64, u64) = (at_ms, sessions, calls, refusals, takeovers, switchovers); }
    fn traits<'de>(it: Point) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: Query) { let Query { like, kinds, since_ms, until_ms, max } = it; let _: (String, Vec<lyncpin::history::Kind>, u64, u64, usize) = (like, kinds, since_ms, until_ms, max); }
    fn fits(it: &Query, entry: &lyncpin::history::Entry) -> bool { Query::fits(it, entry) }
    fn traits(it: Query) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<'de>(it: Query) -> impl Deserialize<'de> where Query: Default { it }
};
const _: () = {
    fn variants(it: Span) { match it {
        Span::Hour => {}
        Span::Day => {}
        Span::Week => {}
        Span::Month => {}
    } }
    fn step_s(it: Span) -> u64 { Span::step_s(it) }
    fn traits<'de>(it: Span) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
use lyncpin::id as _;
const _: () = {
    fn fields(it: Moment) { let Moment(field0) = it; let _: (u64,) = (field0,); }
    fn after_ms(it: Moment, ms: u64) -> Moment { Moment::after_ms(it, ms) }
    fn ms_from(it: Moment, now: Moment) -> u64 { Moment::ms_from(it, now) }
    fn traits<'de>(it: Moment) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(text: impl Into<Arc<str>>) -> SessionId { SessionId::new(text) }
    fn as_str<'this>(it: &'this SessionId) -> &'this str { SessionId::as_str(it) }
    fn traits<'de>(it: SessionId) -> impl Serialize + Deserialize<'de> + Borrow<str> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Display + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::lab as _;
use lyncpin::lab::accounts as _;
const _: () = { fn account(extension: usize) -> UserOptions { lyncpin::lab::accounts::account(extension) } };
const _: () = {
    fn line_of(extension: usize) -> String { lyncpin::lab::accounts::line_of(extension) }
    fn line_of_2(extension: usize) -> String { lyncpin::lab::office::line_of(extension) }
};
const _: () = { fn phone_of(user: &RccUser) -> String { lyncpin::lab::accounts::phone_of(user) } };
const _: () = { fn row(extension: usize, device: &str) -> String { lyncpin::lab::accounts::row(extension, device) } };
const _: () = { fn users_csv(extensions: Range<usize>) -> String { lyncpin::lab::accounts::users_csv(extensions) } };
use lyncpin::lab::balancer as _;
const _: () = {
    async fn start(listen: SocketAddr, nodes: impl IntoIterator<Item = SocketAddr>) -> std::io::Result<Balancer> { Balancer::start(listen, nodes).await }
    fn address(it: &Balancer) -> SocketAddr { Balancer::address(it) }
    fn prefer_the_first(it: &Balancer) { Balancer::prefer_the_first(it) }
    fn health(it: &Balancer) -> Vec<bool> { Balancer::health(it) }
    fn traits(it: Balancer) -> impl Send + Sync + Unpin { it }
};
const _: () = { async fn answer_to(address: SocketAddr, user: &str) -> Option<bool> { spawnable(lyncpin::lab::balancer::answer_to(address, user)).await } };
const _: () = { fn health_check(user: &str) -> String { lyncpin::lab::balancer::health_check(user) } };
const _: () = { async fn passes(address: SocketAddr, user: &str) -> bool { spawnable(lyncpin::lab::balancer::passes(address, user)).await } };
const _: () = { async fn serves(address: SocketAddr) -> bool { spawnable(lyncpin::lab::balancer::serves(address)).await } };
use lyncpin::lab::desk as _;
use lyncpin::lab::embedded as _;
const _: () = { async fn start(config: &mut Config) -> Result<Option<PbxLab>, lyncpin::lab::pbx::StartError> { spawnable(lyncpin::lab::embedded::start(config)).await } };
use lyncpin::lab::graph as _;
const _: () = {
    fn fields(it: Counts) { let Counts { requests, lookups, sets, clears, expired, throttled, violations } = it; let _: (u64, u64, u64, u64, u64, u64, u64) = (requests, lookups, sets, clears, expired, throttled, violations); }
    fn traits(it: Counts) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn start(listen: SocketAddr) -> std::io::Result<Graph> { spawnable(Graph::start(listen)).await }
    fn address(it: &Graph) -> SocketAddr { Graph::address(it) }
    fn settings(it: &Graph, folder: &Path) -> std::io::Result<String> { Graph::settings(it, folder) }
    fn add_user(it: &Graph, sip: &str) { Graph::add_user(it, sip) }
    fn add_person(it: &Graph, name: &str, addresses: [&str; 3]) { Graph::add_person(it, name, addresses) }
    fn in_call(it: &Graph) -> Vec<String> { Graph::in_call(it) }
    fn counts(it: &Graph) -> Counts { Graph::counts(it) }
    fn set_unreliable(it: &Graph, is_unreliable: bool) { Graph::set_unreliable(it, is_unreliable) }
    fn grant(it: &Graph, permissions: &[&'static str]) { Graph::grant(it, permissions) }
    fn register_certificate(it: &Graph, der: Vec<u8>) { Graph::register_certificate(it, der) }
    fn reset_tokens(it: &Graph, lifetime_s: u64) { Graph::reset_tokens(it, lifetime_s) }
    fn tokens_issued(it: &Graph) -> u64 { Graph::tokens_issued(it) }
    fn traits(it: Graph) -> impl Send + Sync + Unpin { it }
};
use lyncpin::lab::icws as _;
const _: () = {
    fn answer(it: &Centre) { let _: Result<_, _> = Centre::answer(it, any::<&_>()); }
    async fn listen(it: Centre, at: usize, listener: TcpListener, is_stopping: tokio::sync::watch::Receiver<bool>) { spawnable(Centre::listen(it, at, listener, is_stopping)).await }
    fn log_on_in_client(it: &Centre, user: &str, station: &str) { Centre::log_on_in_client(it, user, station) }
    fn log_off(it: &Centre, user: &str) { Centre::log_off(it, user) }
    fn station_of(it: &Centre, user: &str) -> Option<String> { Centre::station_of(it, user) }
    fn set_queue_state(it: &Centre, user: &str, state: u64) { Centre::set_queue_state(it, user, state) }
    fn require_polling(it: &Centre) { Centre::require_polling(it) }
    fn set_login_delay(it: &Centre, delay: Duration) { Centre::set_login_delay(it, delay) }
    fn refuse(it: &Centre, path_end: &str, status: u16, count: u32) { Centre::refuse(it, path_end, status, count) }
    fn set_status_list_delay(it: &Centre, delay: Duration) { Centre::set_status_list_delay(it, delay) }
    fn is_status_list_followed(it: &Centre) -> bool { Centre::is_status_list_followed(it) }
    fn set_status_text(it: &Centre, id: &str, text: &str) { Centre::set_status_text(it, id, text) }
    fn sessions_of(it: &Centre, user: &str) -> (usize, u64) { Centre::sessions_of(it, user) }
    fn failures_of(it: &Centre, user: &str) -> u32 { Centre::failures_of(it, user) }
    fn complaints(it: &Centre) -> Vec<&'static str> { Centre::complaints(it) }
    fn new(pbx: SharedPbx, servers: &[lyncpin::lab::pbx::LinkOptions], credentials: Option<(String, String)>) -> Centre { Centre::new(pbx, servers, credentials) }
    fn fault(it: &Centre, request: &lyncpin::lab::pbx::Request) -> Option<lyncpin::lab::pbx::Reply> { Centre::fault(it, request) }
    async fn report_changes(it: Centre, is_stopping: tokio::sync::watch::Receiver<bool>) { spawnable(Centre::report_changes(it, is_stopping)).await }
    fn traits(it: Centre) -> impl Clone + Send + Sync + Unpin { it }
};
use lyncpin::lab::lines as _;
const _: () = {
    fn other_path(it: lyncpin::lab::lines::Asker) -> ControlClient { it }
    fn at(address: SocketAddr) -> ControlClient { ControlClient::at(address) }
    fn address(it: &ControlClient) -> SocketAddr { ControlClient::address(it) }
    async fn ask<A>(it: &ControlClient, request: &impl Serialize) -> std::io::Result<A> where A: DeserializeOwned { ControlClient::ask::<A>(it, request).await }
    fn traits(it: ControlClient) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::lab::lines::LINE_BYTES_MAX }; } };
const _: () = { async fn serve<F>(stream: TcpStream, answer: impl Fn(Option<Vec<u8>>) -> F) -> std::io::Result<()> where F: Future<Output = Vec<u8>> { lyncpin::lab::lines::serve::<F>(stream, answer).await } };
use lyncpin::lab::load_generator as _;
const _: () = {
    fn alias<T>(it: lyncpin::lab::load_generator::Answer<T>) { let _: Result<T, String> = it; }
    fn other_path<T>(it: lyncpin::lab::office::Answer<T>) -> lyncpin::lab::load_generator::Answer<T> { it }
};
const _: () = {
    fn variants(it: CommandResult) { match it {
        CommandResult::Done => {}
        CommandResult::Refused(field0) => { let _: (String,) = (field0,); }
        CommandResult::Unknown => {}
    } }
    fn other_path(it: lyncpin::lab::office::Told) -> CommandResult { it }
    fn traits<'de>(it: CommandResult) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Counted) { let Counted { sign_ins, re_invites, denials } = it; let _: (usize, usize, usize) = (sign_ins, re_invites, denials); }
    fn other_path(it: lyncpin::lab::office::Counted) -> Counted { it }
    fn traits<'de>(it: Counted) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoadGeneratorOptions) { let LoadGeneratorOptions { gateway, nodes, pbx, control, users, first_extension, front_ends, calls } = it; let _: (SocketAddr, Vec<SocketAddr>, SocketAddr, SocketAddr, usize, usize, u8, usize) = (gateway, nodes, pbx, control, users, first_extension, front_ends, calls); }
    fn other_path(it: lyncpin::lab::office::OfficeOptions) -> LoadGeneratorOptions { it }
    fn traits(it: LoadGeneratorOptions) -> impl Args + FromArgMatches + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoadGeneratorStatus) { let LoadGeneratorStatus { signed_in, is_open, failed, wire } = it; let _: (usize, bool, Option<String>, Counted) = (signed_in, is_open, failed, wire); }
    fn other_path(it: lyncpin::lab::office::Standing) -> LoadGeneratorStatus { it }
    fn traits<'de>(it: LoadGeneratorStatus) -> impl Serialize + Deserialize<'de> + Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoadMix) { let LoadMix { asking, working, pause_ms, round } = it; let _: (usize, usize, u64, u32) = (asking, working, pause_ms, round); }
    fn other_path(it: lyncpin::lab::office::Crew) -> LoadMix { it }
    fn traits<'de>(it: LoadMix) -> impl Serialize + Deserialize<'de> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LoadResults) { let LoadResults { asked, results } = it; let _: (Vec<lyncpin::lab::workload::Asked>, Vec<(String, CommandResult)>) = (asked, results); }
    fn other_path(it: lyncpin::lab::office::Worked) -> LoadResults { it }
    fn traits<'de>(it: LoadResults) -> impl Serialize + Deserialize<'de> + Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::load_generator::Request) { match it {
        lyncpin::lab::load_generator::Request::Status => {}
        lyncpin::lab::load_generator::Request::Work(field0) => { let _: (LoadMix,) = (field0,); }
        lyncpin::lab::load_generator::Request::RingIdle { after_ms } => { let _: (u64,) = (after_ms,); }
        lyncpin::lab::load_generator::Request::Rest => {}
        lyncpin::lab::load_generator::Request::RollCall => {}
        lyncpin::lab::load_generator::Request::WrongViews { within_ms } => { let _: (u64,) = (within_ms,); }
    } }
    fn other_path(it: lyncpin::lab::office::Request) -> lyncpin::lab::load_generator::Request { it }
    fn traits<'de>(it: lyncpin::lab::load_generator::Request) -> impl Serialize + Deserialize<'de> + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: RollCall) { let RollCall { answered_ms, lost } = it; let _: (u64, Vec<String>) = (answered_ms, lost); }
    fn other_path(it: lyncpin::lab::office::RollCall) -> RollCall { it }
    fn traits<'de>(it: RollCall) -> impl Serialize + Deserialize<'de> + Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn name_of(service: &lyncpin::csta::Service) -> Option<String> { lyncpin::lab::load_generator::name_of(service) }
    fn name_of_2(service: &lyncpin::csta::Service) -> Option<String> { lyncpin::lab::office::name_of(service) }
};
const _: () = {
    async fn run(options: LoadGeneratorOptions) -> std::io::Result<()> { spawnable(lyncpin::lab::load_generator::run(options)).await }
    async fn run_2(options: LoadGeneratorOptions) -> std::io::Result<()> { spawnable(lyncpin::lab::office::run(options)).await }
};
use lyncpin::lab::office as _;
use lyncpin::lab::pair as _;
const _: () = { fn constant() { let _: (&'static str, &'static str) = const { lyncpin::lab::pair::ALLOCATOR }; } };
const _: () = {
    fn fields(it: Addresses) { let Addresses { sip, admin, voters } = it; let _: ([SocketAddr; 2], Option<[SocketAddr; 3]>, [[SocketAddr; 3]; 3]) = (sip, admin, voters); }
    fn free() -> std::io::Result<Addresses> { Addresses::free() }
    fn traits(it: Addresses) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Pair) { let Pair { addresses, .. } = it; let _: (Addresses,) = (addresses,); }
    fn start(program: &Path, folder: &Path, addresses: Addresses) -> std::io::Result<Pair> { Pair::start(program, folder, addresses) }
    fn start_part<'a>(it: &Pair, name: &str, arguments: impl IntoIterator<Item = &'a str>) -> std::io::Result<()> { Pair::start_part(it, name, arguments) }
    fn parts(it: &Pair) -> Vec<(String, Option<u32>)> { Pair::parts(it) }
    fn voter<T>(it: &Pair, id: u32, act: impl FnOnce(&mut Process) -> T) -> T { Pair::voter::<T>(it, id, act) }
    fn kill(it: &Pair, id: u32) -> std::io::Result<()> { Pair::kill(it, id) }
    fn crash(it: &Pair, id: u32) -> std::io::Result<()> { Pair::crash(it, id) }
    fn signal(it: &Pair, id: u32, name: &str) -> std::io::Result<()> { Pair::signal(it, id, name) }
    fn pid(it: &Pair, id: u32) -> Option<u32> { Pair::pid(it, id) }
    fn restart_the_ended(it: &Pair) -> std::io::Result<()> { Pair::restart_the_ended(it) }
    fn keep_running(it: &Pair) -> impl Future<Output = std::io::Result<()>> + use<> { Pair::keep_running(it) }
    async fn serving(it: &Pair) -> [bool; 2] { spawnable(Pair::serving(it)).await }
    async fn until_both_serve(it: &Pair, within: Duration) -> std::io::Result<()> { spawnable(Pair::until_both_serve(it, within)).await }
    fn ctl_command(it: &Pair, id: u32) -> Command { Pair::ctl_command(it, id) }
    async fn ctl(it: &Pair, id: u32, what: &str) -> std::io::Result<()> { spawnable(Pair::ctl(it, id, what)).await }
    fn traits(it: Pair) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields<'a>(it: lyncpin::lab::pair::Settings<'a>) { let lyncpin::lab::pair::Settings { node, store, cluster, has_witness, scheme, sip, sections } = it; let _: (String, &'a str, String, bool, &'a str, String, Box<dyn Fn(u32) -> String + 'a>) = (node, store, cluster, has_witness, scheme, sip, sections); }
    fn traits<'a>(it: lyncpin::lab::pair::Settings<'a>) -> impl Unpin { it }
    fn traits_2<'any>(it: lyncpin::lab::pair::Settings<'any>) -> impl Default { it }
};
const _: () = { fn constant() { let _: u32 = const { lyncpin::lab::pair::WITNESS }; } };
const _: () = { fn config_of(folder: &Path, id: u32) -> PathBuf { lyncpin::lab::pair::config_of(folder, id) } };
const _: () = { fn configure(folder: &Path, addresses: &Addresses, settings: &lyncpin::lab::pair::Settings<'_>) -> std::io::Result<()> { lyncpin::lab::pair::configure(folder, addresses, settings) } };
const _: () = { fn csta_links<'a>(addresses: impl IntoIterator<Item = &'a SocketAddr>, keys: &str) -> String { lyncpin::lab::pair::csta_links(addresses, keys) } };
const _: () = { fn log_of(folder: &Path, id: u32) -> PathBuf { lyncpin::lab::pair::log_of(folder, id) } };
const _: () = { fn name_of(id: u32) -> String { lyncpin::lab::pair::name_of(id) } };
use lyncpin::lab::pbx as _;
const _: () = {
    fn variants(it: AddDevicesError) { match it {
        AddDevicesError::NotAnExtension(field0) => { let _: (String,) = (field0,); }
        AddDevicesError::TooMany(field0) => { let _: (usize,) = (field0,); }
    } }
    fn traits(it: AddDevicesError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Applied) { let Applied { outcome, events, later } = it; let _: (Outcome, Vec<(Arc<str>, EventBody)>, Vec<Later>) = (outcome, events, later); }
    fn traits(it: Applied) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::pbx::Call) { let lyncpin::lab::pbx::Call { id, calling, called, last_redirection, correlator, cause, prompted_to, connections } = it; let _: (u64, DeviceRef, DeviceRef, RedirectionRef, Option<String>, &'static str, Option<Arc<str>>, Vec<Connection>) = (id, calling, called, last_redirection, correlator, cause, prompted_to, connections); }
    fn new(id: u64, calling: DeviceRef, called: DeviceRef, cause: &'static str) -> lyncpin::lab::pbx::Call { lyncpin::lab::pbx::Call::new(id, calling, called, cause) }
    fn connection_id(it: &lyncpin::lab::pbx::Call, name: &str) -> ConnectionId { lyncpin::lab::pbx::Call::connection_id(it, name) }
    fn find<'this>(it: &'this lyncpin::lab::pbx::Call, name: &str) -> Option<&'this Connection> { lyncpin::lab::pbx::Call::find(it, name) }
    fn find_mut<'this>(it: &'this mut lyncpin::lab::pbx::Call, name: &str) -> Option<&'this mut Connection> { lyncpin::lab::pbx::Call::find_mut(it, name) }
    fn others<'a>(it: &'a lyncpin::lab::pbx::Call, name: &'a str) -> impl Iterator<Item = &'a Connection> { lyncpin::lab::pbx::Call::others(it, name) }
    fn devices<'this>(it: &'this lyncpin::lab::pbx::Call) -> impl Iterator<Item = &'this Connection> { lyncpin::lab::pbx::Call::devices(it) }
    fn is_over(it: &lyncpin::lab::pbx::Call) -> bool { lyncpin::lab::pbx::Call::is_over(it) }
    fn rows(it: &lyncpin::lab::pbx::Call, old: impl Fn(&Connection) -> Option<u64>) -> Vec<ConnectionListItem> { lyncpin::lab::pbx::Call::rows(it, old) }
    fn traits(it: lyncpin::lab::pbx::Call) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: CallSeen) { let CallSeen { call, calling, called, correlator, parties } = it; let _: (String, Option<String>, Option<String>, Option<String>, Vec<PartySeen>) = (call, calling, called, correlator, parties); }
    fn traits<'de>(it: CallSeen) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::pbx::CallView) { let lyncpin::lab::pbx::CallView { own, parties } = it; let _: (LocalState, BTreeMap<String, Option<LocalState>>) = (own, parties); }
    fn traits(it: lyncpin::lab::pbx::CallView) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Connection) { let Connection { party, state, alert } = it; let _: (lyncpin::lab::pbx::Party, LocalState, u64) = (party, state, alert); }
    fn connected(party: lyncpin::lab::pbx::Party) -> Connection { Connection::connected(party) }
    fn is_at_device(it: &Connection) -> bool { Connection::is_at_device(it) }
    fn is_alive(it: &Connection) -> bool { Connection::is_alive(it) }
    fn traits(it: Connection) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Device) { let Device { name, calls, forwards, do_not_disturb, message_waiting } = it; let _: (Arc<str>, Vec<u64>, BTreeMap<&'static str, Forward>, bool, bool) = (name, calls, forwards, do_not_disturb, message_waiting); }
    fn new(name: Arc<str>) -> Device { Device::new(name) }
    fn forwarded_to<'this>(it: &'this Device) -> Option<&'this Arc<str>> { Device::forwarded_to(it) }
    fn forward_items(it: &Device) -> Vec<ForwardItem> { Device::forward_items(it) }
    fn traits(it: Device) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: DeviceRange) { let DeviceRange { first, count } = it; let _: (String, usize) = (first, count); }
    fn traits<'de>(it: DeviceRange) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(device: impl Into<String>) -> DeviceView { DeviceView::new(device) }
    fn calls<'this>(it: &'this DeviceView) -> &'this BTreeMap<String, lyncpin::lab::pbx::CallView> { DeviceView::calls(it) }
    fn matches(it: &DeviceView, snapshot: &[CallInSnapshot]) -> bool { DeviceView::matches(it, snapshot) }
    fn apply(it: &mut DeviceView, event: &EventBody) { DeviceView::apply(it, event) }
    fn traits(it: DeviceView) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Did) { match it {
        Did::Ok => {}
        Did::Call(field0) => { let _: (String,) = (field0,); }
        Did::Refused(field0) => { let _: (Failure,) = (field0,); }
    } }
    fn of(outcome: &Outcome) -> Did { Did::of(outcome) }
    fn traits<'de>(it: Did) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Due) { match it {
        Due::OutsideAnswers { call, alert } => { let _: (u64, u64) = (call, alert); }
        Due::RingTimeout { call, alert } => { let _: (u64, u64) = (call, alert); }
        Due::OutsideLeaves { call } => { let _: (u64,) = (call,); }
    } }
    fn traits(it: Due) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::pbx::Entry) { let lyncpin::lab::pbx::Entry { seq, ms, what } = it; let _: (u64, u64, Occurrence) = (seq, ms, what); }
    fn traits<'de>(it: lyncpin::lab::pbx::Entry) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Faults) { let Faults { refuses, frozen, answer_delay_ms, drop_answer_every, answers_twice, system_status, .. } = it; let _: (bool, bool, u64, u64, bool, String) = (refuses, frozen, answer_delay_ms, drop_answer_every, answers_twice, system_status); }
    fn copies_of_next_answer(it: &mut Faults) -> usize { Faults::copies_of_next_answer(it) }
    fn drop_every(it: &mut Faults, every: u64) { Faults::drop_every(it, every) }
    fn answer_delay(it: &Faults) -> Option<Duration> { Faults::answer_delay(it) }
    fn traits<'de>(it: Faults) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Forward) { let Forward { on, to } = it; let _: (bool, Option<Arc<str>>) = (on, to); }
    fn traits(it: Forward) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: HistoryPage) { let HistoryPage { entries, dropped, last_seq } = it; let _: (Vec<lyncpin::lab::pbx::Entry>, u64, u64) = (entries, dropped, last_seq); }
    fn traits<'de>(it: HistoryPage) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Inconsistent) { match it {
        Inconsistent::Dead(field0) => { let _: (u64,) = (field0,); }
        Inconsistent::Twice(field0, field1) => { let _: (u64, Arc<str>) = (field0, field1); }
        Inconsistent::IllegalState(field0, field1, field2) => { let _: (u64, Arc<str>, LocalState) = (field0, field1, field2); }
        Inconsistent::Unattached(field0, field1) => { let _: (u64, Arc<str>) = (field0, field1); }
        Inconsistent::TwoActive(field0) => { let _: (Arc<str>,) = (field0,); }
        Inconsistent::TooManyCalls(field0) => { let _: (usize,) = (field0,); }
    } }
    fn traits(it: Inconsistent) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Later) { let Later { after_ms, what } = it; let _: (u64, Due) = (after_ms, what); }
    fn traits(it: Later) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::pbx::LinkOptions) { let lyncpin::lab::pbx::LinkOptions { name, address } = it; let _: (String, SocketAddr) = (name, address); }
    fn traits<'de>(it: lyncpin::lab::pbx::LinkOptions) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LinkSeen) { let LinkSeen { link, faults, flows, sessions } = it; let _: (String, Faults, usize, usize) = (link, faults, flows, sessions); }
    fn traits<'de>(it: LinkSeen) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn ring(it: &mut Model, device: &str, from: Option<&str>) -> Applied { Model::ring(it, device, from) }
    fn dial(it: &mut Model, device: &str, to: &str) -> Applied { Model::dial(it, device, to) }
    fn check(it: &Model) -> Result<(), Inconsistent> { Model::check(it) }
    fn new(options: ModelOptions) -> Model { Model::new(options) }
    fn add_devices(it: &mut Model, first: &str, count: usize) -> Result<(), AddDevicesError> { Model::add_devices(it, first, count) }
    fn options<'this>(it: &'this Model) -> &'this ModelOptions { Model::options(it) }
    fn calls<'this>(it: &'this Model) -> impl Iterator<Item = &'this lyncpin::lab::pbx::Call> { Model::calls(it) }
    fn call_with<'this>(it: &'this Model, id: u64) -> Option<&'this lyncpin::lab::pbx::Call> { Model::call_with(it, id) }
    fn calls_count(it: &Model) -> usize { Model::calls_count(it) }
    fn devices_count(it: &Model) -> usize { Model::devices_count(it) }
    fn extensions<'this>(it: &'this Model) -> impl Iterator<Item = &'this Arc<str>> { Model::extensions(it) }
    fn device_named<'this>(it: &'this Model, text: &str) -> Option<&'this Device> { Model::device_named(it, text) }
    fn forget_calls(it: &mut Model) { Model::forget_calls(it) }
    fn number(it: &Model, text: &str) -> Option<Arc<str>> { Model::number(it, text) }
    fn apply(it: &mut Model, service: &lyncpin::csta::Service, acting: Option<&str>) -> Applied { Model::apply(it, service, acting) }
    fn snapshot_device(it: &Model, device: &str) -> Option<Vec<CallInSnapshot>> { Model::snapshot_device(it, device) }
    fn due(it: &mut Model, what: &Due) -> Applied { Model::due(it, what) }
    fn is_still_due(it: &Model, what: &Due) -> bool { Model::is_still_due(it, what) }
    fn traits(it: Model) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ModelOptions) { let ModelOptions { plan, outside, outside_answer_after_ms, ring_timeout_ms, trunk_to_trunk_ms, calls_per_device_max, conference_parties_max, calls_max, devices_max } = it; let _: (NumberPlan, Vec<OutsideRule>, Option<u64>, Option<u64>, u64, usize, usize, usize, usize) = (plan, outside, outside_answer_after_ms, ring_timeout_ms, trunk_to_trunk_ms, calls_per_device_max, conference_parties_max, calls_max, devices_max); }
    fn traits(it: ModelOptions) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<'de>(it: ModelOptions) -> impl Deserialize<'de> where ModelOptions: Default { it }
};
const _: () = {
    fn fields(it: NumberPlan) { let NumberPlan { rules } = it; let _: (Vec<PlanRule>,) = (rules,); }
    fn extension(it: &NumberPlan, number: &str) -> Option<String> { NumberPlan::extension(it, number) }
    fn e164(it: &NumberPlan, extension: &str) -> Option<String> { NumberPlan::e164(it, extension) }
    fn traits<'de>(it: NumberPlan) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Occurrence) { match it {
        Occurrence::Service { link, peer, application, invoke, service, correlator, did, is_answered } => { let _: (String, SocketAddr, String, u16, lyncpin::csta::Service, Option<String>, Did, bool) = (link, peer, application, invoke, service, correlator, did, is_answered); }
        Occurrence::Session { link, peer, application, session, turn } => { let _: (String, Option<SocketAddr>, String, String, SessionTurn) = (link, peer, application, session, turn); }
        Occurrence::Phone { request, did } => { let _: (lyncpin::lab::pbx::Request, Did) = (request, did); }
        Occurrence::Timer { what } => { let _: (String,) = (what,); }
        Occurrence::Fault { request } => { let _: (lyncpin::lab::pbx::Request,) = (request,); }
        Occurrence::Event { device, event } => { let _: (String, EventBody) = (device, event); }
    } }
    fn other_path(it: lyncpin::lab::pbx::Happening) -> Occurrence { it }
    fn traits<'de>(it: Occurrence) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: OutsideDoes) { match it {
        OutsideDoes::AnswerAfterMs(field0) => { let _: (u64,) = (field0,); }
        OutsideDoes::RingOn => {}
        OutsideDoes::Busy => {}
        OutsideDoes::Unobtainable => {}
    } }
    fn traits<'de>(it: OutsideDoes) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: OutsideRule) { let OutsideRule { prefix, does } = it; let _: (String, OutsideDoes) = (prefix, does); }
    fn traits<'de>(it: OutsideRule) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::lab::pbx::PAGE_MAX }; } };
const _: () = {
    fn fields(it: lyncpin::lab::pbx::Party) { let lyncpin::lab::pbx::Party { name, kind } = it; let _: (Arc<str>, PartyKind) = (name, kind); }
    fn device(name: Arc<str>) -> lyncpin::lab::pbx::Party { lyncpin::lab::pbx::Party::device(name) }
    fn outside(name: Arc<str>) -> lyncpin::lab::pbx::Party { lyncpin::lab::pbx::Party::outside(name) }
    fn shown(it: &lyncpin::lab::pbx::Party) -> DeviceRef { lyncpin::lab::pbx::Party::shown(it) }
    fn traits(it: lyncpin::lab::pbx::Party) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PartyKind) { match it {
        PartyKind::Device => {}
        PartyKind::Outside => {}
        PartyKind::Withheld => {}
    } }
    fn traits(it: PartyKind) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PartySeen) { let PartySeen { party, is_device, state } = it; let _: (String, bool, LocalState) = (party, is_device, state); }
    fn traits<'de>(it: PartySeen) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn start(options: PbxOptions) -> Result<PbxLab, lyncpin::lab::pbx::StartError> { spawnable(PbxLab::start(options)).await }
    fn addresses<'this>(it: &'this PbxLab) -> &'this [SocketAddr] { PbxLab::addresses(it) }
    fn icws_addresses<'this>(it: &'this PbxLab) -> &'this [SocketAddr] { PbxLab::icws_addresses(it) }
    fn centre<'this>(it: &'this PbxLab) -> &'this Centre { PbxLab::centre(it) }
    fn device_ids(it: &PbxLab) -> Vec<String> { PbxLab::device_ids(it) }
    fn control_address(it: &PbxLab) -> Option<SocketAddr> { PbxLab::control_address(it) }
    async fn control(it: &PbxLab, request: lyncpin::lab::pbx::Request) -> lyncpin::lab::pbx::Reply { spawnable(PbxLab::control(it, request)).await }
    async fn stop(it: PbxLab) { spawnable(PbxLab::stop(it)).await }
    fn traits(it: PbxLab) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: PbxOptions) { let PbxOptions { links, icws, control, devices, model, unknown, snapshots, sessions, unanswered, answered_empty, credentials, session_duration_max_s, cleanup_delay_max_s, sessions_max, monitors_max, connections_max, outbox_frames_max, history_entries_max, history_has_events } = it; let _: (Vec<lyncpin::lab::pbx::LinkOptions>, Vec<lyncpin::lab::pbx::LinkOptions>, Option<SocketAddr>, Vec<DeviceRange>, ModelOptions, lyncpin::lab::pbx::Unknown, Snapshots, Sessions, Vec<String>, Vec<String>, Option<(String, String)>, u64, u64, usize, usize, usize, usize, usize, bool) = (links, icws, control, devices, model, unknown, snapshots, sessions, unanswered, answered_empty, credentials, session_duration_max_s, cleanup_delay_max_s, sessions_max, monitors_max, connections_max, outbox_frames_max, history_entries_max, history_has_events); }
    fn with_links(count: usize) -> PbxOptions { PbxOptions::with_links(count) }
    fn traits(it: PbxOptions) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<'de>(it: PbxOptions) -> impl Deserialize<'de> where PbxOptions: Default { it }
};
const _: () = {
    fn fields(it: PlanRule) { let PlanRule { e164_prefix, extension_prefix, digits } = it; let _: (String, String, usize) = (e164_prefix, extension_prefix, digits); }
    fn traits<'de>(it: PlanRule) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::pbx::Reply) { match it {
        lyncpin::lab::pbx::Reply::Done => {}
        lyncpin::lab::pbx::Reply::Call { call } => { let _: (String,) = (call,); }
        lyncpin::lab::pbx::Reply::Refused { failure } => { let _: (Failure,) = (failure,); }
        lyncpin::lab::pbx::Reply::History(field0) => { let _: (HistoryPage,) = (field0,); }
        lyncpin::lab::pbx::Reply::Calls { calls } => { let _: (Vec<CallSeen>,) = (calls,); }
        lyncpin::lab::pbx::Reply::Stats(field0) => { let _: (Stats,) = (field0,); }
        lyncpin::lab::pbx::Reply::Statuses { statuses } => { let _: (Vec<StatusSeen>,) = (statuses,); }
        lyncpin::lab::pbx::Reply::Links { links } => { let _: (Vec<LinkSeen>,) = (links,); }
        lyncpin::lab::pbx::Reply::Error { error } => { let _: (RequestError,) = (error,); }
    } }
    fn is_ok(it: &lyncpin::lab::pbx::Reply) -> bool { lyncpin::lab::pbx::Reply::is_ok(it) }
    fn traits<'de>(it: lyncpin::lab::pbx::Reply) -> impl Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::pbx::Request) { match it {
        lyncpin::lab::pbx::Request::Ring { device, from } => { let _: (String, Option<String>) = (device, from); }
        lyncpin::lab::pbx::Request::Answer { device, call } => { let _: (Option<String>, Option<String>) = (device, call); }
        lyncpin::lab::pbx::Request::Hangup { device, call } => { let _: (String, Option<String>) = (device, call); }
        lyncpin::lab::pbx::Request::Hold { device, call } => { let _: (String, Option<String>) = (device, call); }
        lyncpin::lab::pbx::Request::Retrieve { device, call } => { let _: (String, Option<String>) = (device, call); }
        lyncpin::lab::pbx::Request::Dial { device, to } => { let _: (String, String) = (device, to); }
        lyncpin::lab::pbx::Request::Forward { device, to, forwarding_type } => { let _: (String, Option<String>, Option<String>) = (device, to, forwarding_type); }
        lyncpin::lab::pbx::Request::Dnd { device, on } => { let _: (String, bool) = (device, on); }
        lyncpin::lab::pbx::Request::Mwi { device, on } => { let _: (String, bool) = (device, on); }
        lyncpin::lab::pbx::Request::OpenFrontDesk => {}
        lyncpin::lab::pbx::Request::Drop { link } => { let _: (String,) = (link,); }
        lyncpin::lab::pbx::Request::Refuse { link, on } => { let _: (String, bool) = (link, on); }
        lyncpin::lab::pbx::Request::Freeze { link, on } => { let _: (String, bool) = (link, on); }
        lyncpin::lab::pbx::Request::Delay { link, ms } => { let _: (String, u64) = (link, ms); }
        lyncpin::lab::pbx::Request::DropAnswers { link, every } => { let _: (String, u64) = (link, every); }
        lyncpin::lab::pbx::Request::AnswerTwice { link, on } => { let _: (String, bool) = (link, on); }
        lyncpin::lab::pbx::Request::Restart { link, forget_calls } => { let _: (Option<String>, bool) = (link, forget_calls); }
        lyncpin::lab::pbx::Request::Terminate { link } => { let _: (String,) = (link,); }
        lyncpin::lab::pbx::Request::Status { link, status } => { let _: (String, String) = (link, status); }
        lyncpin::lab::pbx::Request::SwitchOver => {}
        lyncpin::lab::pbx::Request::SetStatus { user, status } => { let _: (String, String) = (user, status); }
        lyncpin::lab::pbx::Request::LoggedIn { user, on } => { let _: (String, bool) = (user, on); }
        lyncpin::lab::pbx::Request::Statuses { users } => { let _: (Vec<String>,) = (users,); }
        lyncpin::lab::pbx::Request::Heal { link } => { let _: (Option<String>,) = (link,); }
        lyncpin::lab::pbx::Request::History { after, max } => { let _: (u64, usize) = (after, max); }
        lyncpin::lab::pbx::Request::Calls { after, max } => { let _: (u64, usize) = (after, max); }
        lyncpin::lab::pbx::Request::Stats => {}
        lyncpin::lab::pbx::Request::Links => {}
        lyncpin::lab::pbx::Request::AddDevices { first, count } => { let _: (String, usize) = (first, count); }
    } }
    fn traits<'de>(it: lyncpin::lab::pbx::Request) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: RequestError) { match it {
        RequestError::Unreadable { column } => { let _: (usize,) = (column,); }
        RequestError::TooLong => {}
        RequestError::NoSuchLink => {}
        RequestError::NoSuchParty => {}
        RequestError::NoSuchCall => {}
        RequestError::NoSuchStatus => {}
        RequestError::CallsAreShared => {}
        RequestError::CannotAddDevices => {}
    } }
    fn traits<'de>(it: RequestError) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SessionTurn) { match it {
        SessionTurn::Started => {}
        SessionTurn::Resumed => {}
        SessionTurn::Refused => {}
        SessionTurn::Stopped => {}
        SessionTurn::Expired => {}
        SessionTurn::Lost => {}
        SessionTurn::CleanedUp => {}
    } }
    fn traits<'de>(it: SessionTurn) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Sessions) { match it {
        Sessions::Needed => {}
        Sessions::None => {}
    } }
    fn traits<'de>(it: Sessions) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn serve(it: &SharedPbx, link: &str, peer: SocketAddr, application: &str, service: lyncpin::csta::Service) -> Outcome { SharedPbx::serve(it, link, peer, application, service) }
    fn calls_of(it: &SharedPbx, device: &str) -> Option<Vec<lyncpin::lab::pbx::Call>> { SharedPbx::calls_of(it, device) }
    fn device(it: &SharedPbx, name: &str) -> Option<Device> { SharedPbx::device(it, name) }
    fn extensions(it: &SharedPbx, first: usize, count: usize) -> (Vec<Arc<str>>, usize) { SharedPbx::extensions(it, first, count) }
    fn changes(it: &SharedPbx) -> tokio::sync::watch::Receiver<u64> { SharedPbx::changes(it) }
    fn traits(it: SharedPbx) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Snapshots) { match it {
        Snapshots::Data => {}
        Snapshots::ReferenceOnly => {}
    } }
    fn traits<'de>(it: Snapshots) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::pbx::StartError) { match it {
        lyncpin::lab::pbx::StartError::Listen { address, fault } => { let _: (SocketAddr, Error) = (address, fault); }
        lyncpin::lab::pbx::StartError::Devices(field0) => { let _: (AddDevicesError,) = (field0,); }
        lyncpin::lab::pbx::StartError::LinkTwice(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits(it: lyncpin::lab::pbx::StartError) -> impl From<AddDevicesError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Stats) { let Stats { services, answers, events, events_lost, flows, flows_overflowed, flows_malformed, sessions, monitors, calls, devices, timers } = it; let _: (u64, u64, u64, u64, usize, u64, u64, usize, usize, usize, usize, usize) = (services, answers, events, events_lost, flows, flows_overflowed, flows_malformed, sessions, monitors, calls, devices, timers); }
    fn traits<'de>(it: Stats) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: StatusSeen) { let StatusSeen { user, status, sets } = it; let _: (String, String, u64) = (user, status, sets); }
    fn traits<'de>(it: StatusSeen) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::pbx::Unknown) { match it {
        lyncpin::lab::pbx::Unknown::Silent => {}
        lyncpin::lab::pbx::Unknown::Refuse => {}
    } }
    fn traits<'de>(it: lyncpin::lab::pbx::Unknown) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn features() -> Features { lyncpin::lab::pbx::features() } };
use lyncpin::lab::pbx_control as _;
const _: () = {
    fn other_path(it: lyncpin::lab::desk::Desk) -> PbxControl { it }
    fn at(address: SocketAddr) -> PbxControl { PbxControl::at(address) }
    fn address(it: &PbxControl) -> SocketAddr { PbxControl::address(it) }
    async fn ask(it: &PbxControl, request: &lyncpin::lab::pbx::Request) -> std::io::Result<lyncpin::lab::pbx::Reply> { spawnable(PbxControl::ask(it, request)).await }
    async fn ring(it: &PbxControl, device: &str, from: &str) -> std::io::Result<String> { spawnable(PbxControl::ring(it, device, from)).await }
    async fn hang_up(it: &PbxControl, device: &str, call: Option<&str>) -> bool { spawnable(PbxControl::hang_up(it, device, call)).await }
    async fn calls(it: &PbxControl) -> std::io::Result<Vec<CallSeen>> { spawnable(PbxControl::calls(it)).await }
    async fn history(it: &PbxControl, after: u64) -> std::io::Result<Vec<lyncpin::lab::pbx::Entry>> { spawnable(PbxControl::history(it, after)).await }
    async fn restart(it: &PbxControl) -> std::io::Result<()> { spawnable(PbxControl::restart(it)).await }
    async fn history_end(it: &PbxControl) -> std::io::Result<u64> { spawnable(PbxControl::history_end(it)).await }
    fn traits(it: PbxControl) -> impl Clone + Send + Sync + Unpin { it }
};
use lyncpin::lab::pool as _;
const _: () = {
    fn variants(it: ClientAction) { match it {
        ClientAction::Unlock => {}
        ClientAction::Lock => {}
        ClientAction::Close => {}
        ClientAction::Call(field0) => { let _: (bool,) = (field0,); }
        ClientAction::Appointment(field0) => { let _: (bool,) = (field0,); }
        ClientAction::ChooseForADay(field0) => { let _: (u32,) = (field0,); }
    } }
    fn traits(it: ClientAction) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn refuse(it: &PoolLab, method: &str, person: &str, status: u16, count: u32) { PoolLab::refuse(it, method, person, status, count) }
    fn set_contested(it: &PoolLab, person: &str, is_contested: bool) { PoolLab::set_contested(it, person, is_contested) }
    fn set_delay(it: &PoolLab, delay: Duration) { PoolLab::set_delay(it, delay) }
    fn silence_connections(it: &PoolLab) { PoolLab::silence_connections(it) }
    fn accept_any_instance(it: &PoolLab) { PoolLab::accept_any_instance(it) }
    fn act(it: &PoolLab, person: &str, action: ClientAction) { PoolLab::act(it, person, action) }
    fn blocks_calls(it: &PoolLab, person: &str) -> bool { PoolLab::blocks_calls(it, person) }
    async fn start(options: PoolOptions) -> std::io::Result<PoolLab> { spawnable(PoolLab::start(options)).await }
    fn addresses<'this>(it: &'this PoolLab) -> &'this [SocketAddr] { PoolLab::addresses(it) }
    fn seen(it: &PoolLab, person: &str) -> LyncPresence { PoolLab::seen(it, person) }
    fn endpoints(it: &PoolLab, person: &str) -> usize { PoolLab::endpoints(it, person) }
    fn choose(it: &PoolLab, person: &str, presence: &LyncPresence) { PoolLab::choose(it, person, presence) }
    fn refuse_next(it: &PoolLab, status: u16) { PoolLab::refuse_next(it, status) }
    fn ask_for_passwords(it: &PoolLab, asks: bool) { PoolLab::ask_for_passwords(it, asks) }
    fn set_mute(it: &PoolLab, is_mute: bool) { PoolLab::set_mute(it, is_mute) }
    fn set_home(it: &PoolLab, person: &str, server: usize) { PoolLab::set_home(it, person, server) }
    fn set_name(it: &PoolLab, server: usize, host: &str) { PoolLab::set_name(it, server, host) }
    fn set_redirect(it: &PoolLab, server: usize, person: &str, contact: Option<String>) { PoolLab::set_redirect(it, server, person, contact) }
    fn connections(it: &PoolLab, server: usize) -> u64 { PoolLab::connections(it, server) }
    fn set_down(it: &PoolLab, server: usize, is_down: bool) { PoolLab::set_down(it, server, is_down) }
    fn restart(it: &PoolLab) { PoolLab::restart(it) }
    fn restart_without(it: &PoolLab, is_lost: impl Fn(&str) -> bool) { PoolLab::restart_without(it, is_lost) }
    fn faults(it: &PoolLab) -> Vec<String> { PoolLab::faults(it) }
    fn answers(it: &PoolLab, method: &str, status: u16) -> u64 { PoolLab::answers(it, method, status) }
    fn traits(it: PoolLab) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: PoolOptions) { let PoolOptions { listen, domain, contacts, elsewhere, tls } = it; let _: (Vec<SocketAddr>, String, Vec<String>, Vec<(String, String)>, Option<Arc<dyn TlsEngine>>) = (listen, domain, contacts, elsewhere, tls); }
    fn traits(it: PoolOptions) -> impl Default + Send + Sync + Unpin { it }
};
use lyncpin::lab::ports as _;
const _: () = { fn free_address() -> std::io::Result<SocketAddr> { lyncpin::lab::ports::free_address() } };
use lyncpin::lab::process as _;
const _: () = {
    fn fields(it: Launch) { let Launch { program, arguments, environment, log, restart_after } = it; let _: (PathBuf, Vec<String>, Vec<(String, String)>, PathBuf, Duration) = (program, arguments, environment, log, restart_after); }
    fn traits(it: Launch) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: &Process) { let Process { launch, starts, is_held_down, .. } = it; let _: (&Launch, &u32, &bool) = (launch, starts, is_held_down); }
    fn new(launch: Launch) -> Process { Process::new(launch) }
    fn start(it: &mut Process) -> std::io::Result<()> { Process::start(it) }
    fn pid(it: &Process) -> Option<u32> { Process::pid(it) }
    fn kill(it: &mut Process) -> std::io::Result<Option<ExitStatus>> { Process::kill(it) }
    fn signal(it: &Process, name: &str) -> std::io::Result<()> { Process::signal(it, name) }
    fn exit_status(it: &mut Process) -> Option<ExitStatus> { Process::exit_status(it) }
    fn restart_if_ended(it: &mut Process) -> std::io::Result<bool> { Process::restart_if_ended(it) }
    fn state(it: &Process) -> Option<char> { Process::state(it) }
    fn follow(it: &Process) -> std::io::Result<File> { Process::follow(it) }
    fn traits(it: Process) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn state_in(stat: &Path) -> Option<char> { lyncpin::lab::process::state_in(stat) } };
const _: () = { fn state_of(pid: u32) -> Option<char> { lyncpin::lab::process::state_of(pid) } };
use lyncpin::lab::random as _;
const _: () = {
    fn new(seed: u64) -> Rng { Rng::new(seed) }
    fn draw(it: &mut Rng) -> u64 { Rng::draw(it) }
    fn between(it: &mut Rng, from: u64, to: u64) -> u64 { Rng::between(it, from, to) }
    fn percent(it: &mut Rng, percent: u64) -> bool { Rng::percent(it, percent) }
    fn pick<'a, T>(it: &mut Rng, from: &'a [T]) -> Option<&'a T> { Rng::pick::<T>(it, from) }
    fn traits(it: Rng) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::lab::trunk as _;
const _: () = {
    fn variants(it: Answering) { match it {
        Answering::AtOnce => {}
        Answering::Rings => {}
        Answering::Refuses(field0) => { let _: (u16,) = (field0,); }
        Answering::Never => {}
    } }
    fn traits(it: Answering) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Dial) { let _: Box<dyn Fn(SocketAddr) -> BoxFuture<'static, Option<DuplexStream>> + Send + Sync> = it; } };
const _: () = {
    fn fields(it: PeerOptions) { let PeerOptions { listen, gateways, is_lync, answering } = it; let _: (SocketAddr, Vec<SocketAddr>, bool, Answering) = (listen, gateways, is_lync, answering); }
    fn traits(it: PeerOptions) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::lab::trunk::Phase) { match it {
        lyncpin::lab::trunk::Phase::Calling => {}
        lyncpin::lab::trunk::Phase::Ringing => {}
        lyncpin::lab::trunk::Phase::Talking => {}
        lyncpin::lab::trunk::Phase::Ended(field0) => { let _: (u16,) = (field0,); }
    } }
    fn traits(it: lyncpin::lab::trunk::Phase) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SeenCall) { let SeenCall { id, phase, is_ours, caller, called, remote_media, port, answers, transfers } = it; let _: (usize, lyncpin::lab::trunk::Phase, bool, String, String, Option<(u16, &'static str)>, u16, Vec<(String, u16)>, Vec<u16>) = (id, phase, is_ours, caller, called, remote_media, port, answers, transfers); }
    fn traits(it: SeenCall) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Sides) { let Sides { lync, phones, .. } = it; let _: (lyncpin::lab::trunk::TrunkPeer, lyncpin::lab::trunk::TrunkPeer) = (lync, phones); }
    async fn start(hosts: [IpAddr; 2], gateways: [SocketAddr; 2], answering: Answering) -> std::io::Result<Sides> { spawnable(Sides::start(hosts, gateways, answering)).await }
    fn of(lync: lyncpin::lab::trunk::TrunkPeer, phones: lyncpin::lab::trunk::TrunkPeer, gateways: [SocketAddr; 2]) -> Sides { Sides::of(lync, phones, gateways) }
    fn section(it: &Sides, node: usize) -> String { Sides::section(it, node) }
    fn follow_health(it: &Sides, serving: &[bool]) { Sides::follow_health(it, serving) }
    fn traits(it: Sides) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn attach(it: &lyncpin::lab::trunk::TrunkPeer, stream: DuplexStream, gateway: SocketAddr) { lyncpin::lab::trunk::TrunkPeer::attach(it, stream, gateway) }
    fn avoid(it: &lyncpin::lab::trunk::TrunkPeer, node: usize, is_avoided: bool) { lyncpin::lab::trunk::TrunkPeer::avoid(it, node, is_avoided) }
    async fn start(options: PeerOptions) -> std::io::Result<lyncpin::lab::trunk::TrunkPeer> { spawnable(lyncpin::lab::trunk::TrunkPeer::start(options)).await }
    fn in_memory(options: PeerOptions, dial: Dial) -> lyncpin::lab::trunk::TrunkPeer { lyncpin::lab::trunk::TrunkPeer::in_memory(options, dial) }
    fn address(it: &lyncpin::lab::trunk::TrunkPeer) -> SocketAddr { lyncpin::lab::trunk::TrunkPeer::address(it) }
    fn set_answering(it: &lyncpin::lab::trunk::TrunkPeer, answering: Answering) { lyncpin::lab::trunk::TrunkPeer::set_answering(it, answering) }
    fn set_mute(it: &lyncpin::lab::trunk::TrunkPeer, is_mute: bool) { lyncpin::lab::trunk::TrunkPeer::set_mute(it, is_mute) }
    fn probes(it: &lyncpin::lab::trunk::TrunkPeer) -> usize { lyncpin::lab::trunk::TrunkPeer::probes(it) }
    async fn call(it: &lyncpin::lab::trunk::TrunkPeer, caller: &str, called: &str) -> usize { spawnable(lyncpin::lab::trunk::TrunkPeer::call(it, caller, called)).await }
    async fn call_through(it: &lyncpin::lab::trunk::TrunkPeer, node: Option<usize>, caller: &str, called: &str) -> usize { spawnable(lyncpin::lab::trunk::TrunkPeer::call_through(it, node, caller, called)).await }
    async fn call_again(it: &lyncpin::lab::trunk::TrunkPeer, id: usize) { spawnable(lyncpin::lab::trunk::TrunkPeer::call_again(it, id)).await }
    fn answer(it: &lyncpin::lab::trunk::TrunkPeer, id: usize, status: u16) { lyncpin::lab::trunk::TrunkPeer::answer(it, id, status) }
    async fn hang_up(it: &lyncpin::lab::trunk::TrunkPeer, id: usize) { spawnable(lyncpin::lab::trunk::TrunkPeer::hang_up(it, id)).await }
    async fn offer(it: &lyncpin::lab::trunk::TrunkPeer, id: usize, direction: &'static str) { spawnable(lyncpin::lab::trunk::TrunkPeer::offer(it, id, direction)).await }
    async fn transfer(it: &lyncpin::lab::trunk::TrunkPeer, id: usize, to: &str) { spawnable(lyncpin::lab::trunk::TrunkPeer::transfer(it, id, to)).await }
    fn seen(it: &lyncpin::lab::trunk::TrunkPeer, id: usize) -> Option<SeenCall> { lyncpin::lab::trunk::TrunkPeer::seen(it, id) }
    fn calls(it: &lyncpin::lab::trunk::TrunkPeer) -> Vec<SeenCall> { lyncpin::lab::trunk::TrunkPeer::calls(it) }
    fn called(it: &lyncpin::lab::trunk::TrunkPeer, number: &str) -> Vec<SeenCall> { lyncpin::lab::trunk::TrunkPeer::called(it, number) }
    fn forget(it: &lyncpin::lab::trunk::TrunkPeer, calls_max: usize) { lyncpin::lab::trunk::TrunkPeer::forget(it, calls_max) }
    fn faults(it: &lyncpin::lab::trunk::TrunkPeer) -> Vec<String> { lyncpin::lab::trunk::TrunkPeer::faults(it) }
    fn traits(it: lyncpin::lab::trunk::TrunkPeer) -> impl Send + Sync + Unpin { it }
};
use lyncpin::lab::users as _;
const _: () = {
    fn fields(it: HistoryFileError) { let HistoryFileError { file, why } = it; let _: (PathBuf, Error) = (file, why); }
    fn traits(it: HistoryFileError) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn record(it: &Meter, took: Duration) { Meter::record(it, took) }
    fn count(it: &Meter) -> u64 { Meter::count(it) }
    fn max_us(it: &Meter) -> u64 { Meter::max_us(it) }
    fn quantile_us(it: &Meter, per_mille: u64) -> u64 { Meter::quantile_us(it, per_mille) }
    fn traits(it: Meter) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PopulationError) { match it {
        PopulationError::Read { file, why } => { let _: (PathBuf, Error) = (file, why); }
        PopulationError::File { file, why } => { let _: (PathBuf, Box<Problem>) = (file, why); }
        PopulationError::NoUsers => {}
        PopulationError::TooMany { users } => { let _: (usize,) = (users,); }
    } }
    fn traits(it: PopulationError) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::users::Report) { let lyncpin::lab::users::Report { users, signed_in, calls, calls_ok, calls_skipped, unknown, ghosts, events, connections_lost, strays, malformed, history_lost, failures, violations, examples, sign_in, service, refresh, ring, ring_outside, answer } = it; let _: (usize, u64, u64, u64, u64, u64, u64, u64, u64, u64, u64, u64, BTreeMap<String, u64>, BTreeMap<String, u64>, BTreeMap<String, String>, Timing, Timing, Timing, Timing, Timing, Timing) = (users, signed_in, calls, calls_ok, calls_skipped, unknown, ghosts, events, connections_lost, strays, malformed, history_lost, failures, violations, examples, sign_in, service, refresh, ring, ring_outside, answer); }
    fn is_clean(it: &lyncpin::lab::users::Report) -> bool { lyncpin::lab::users::Report::is_clean(it) }
    fn exit_code(it: &lyncpin::lab::users::Report) -> u8 { lyncpin::lab::users::Report::exit_code(it) }
    fn traits(it: lyncpin::lab::users::Report) -> impl Serialize + Clone + PartialEq + Default + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Timing) { let Timing { count, p50_us, p90_us, p99_us, max_us } = it; let _: (u64, u64, u64, u64, u64) = (count, p50_us, p90_us, p99_us, max_us); }
    fn traits<'any>(it: Timing) -> impl Serialize + Clone + Eq + PartialEq + From<&'any Meter> + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::lab::users::USERS_MAX }; } };
const _: () = {
    fn variants(it: UsersError) { match it {
        UsersError::Population(field0) => { let _: (PopulationError,) = (field0,); }
        UsersError::History(field0) => { let _: (HistoryFileError,) = (field0,); }
        UsersError::Listen { address, source } => { let _: (SocketAddr, Error) = (address, source); }
        UsersError::Certificate(field0) => { let _: (TlsError,) = (field0,); }
        UsersError::NoHost(field0) => { let _: (String,) = (field0,); }
        UsersError::DemoNeedsTwo => {}
    } }
    fn traits(it: UsersError) -> impl From<HistoryFileError> + From<PopulationError> + From<TlsError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: UsersOptions) { let UsersOptions { gateways, cert, key, ca, demo, users, users_csv, user_pattern, line_pattern, first, server, product, connections, own_connections, listen, spread, repeat, negotiate, sign_ins_per_s, calls_per_s, duration_s, talk_ms, answer_percent, hold_percent, transfer_percent, outside_percent, dial_user, dial_outside, patience_ms, history, json, quiet } = it; let _: (Vec<String>, Option<PathBuf>, Option<PathBuf>, Option<PathBuf>, bool, usize, Option<PathBuf>, String, String, usize, String, Option<Product>, u8, bool, Option<SocketAddr>, bool, bool, bool, f64, f64, u64, u64, u8, u8, u8, u8, String, String, u64, Option<PathBuf>, bool, bool) = (gateways, cert, key, ca, demo, users, users_csv, user_pattern, line_pattern, first, server, product, connections, own_connections, listen, spread, repeat, negotiate, sign_ins_per_s, calls_per_s, duration_s, talk_ms, answer_percent, hold_percent, transfer_percent, outside_percent, dial_user, dial_outside, patience_ms, history, json, quiet); }
    fn traits(it: UsersOptions) -> impl Args + FromArgMatches + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { async fn run(options: UsersOptions) -> Result<lyncpin::lab::users::Report, UsersError> { spawnable(lyncpin::lab::users::run(options)).await } };
use lyncpin::lab::views as _;
const _: () = { fn alias(it: PhoneCalls) { let _: BTreeMap<String, LocalState> = it; } };
const _: () = { fn by_phone(calls: Vec<CallSeen>) -> BTreeMap<String, PhoneCalls> { lyncpin::lab::views::by_phone(calls) } };
const _: () = { fn difference(user: &RccUser, real: Option<&PhoneCalls>) -> Option<String> { lyncpin::lab::views::difference(user, real) } };
const _: () = { fn seen_by(user: &RccUser) -> PhoneCalls { lyncpin::lab::views::seen_by(user) } };
use lyncpin::lab::webhook_receiver as _;
const _: () = {
    fn variants(it: Behaviour) { match it {
        Behaviour::Working => {}
        Behaviour::Slow(field0) => { let _: (Duration,) = (field0,); }
        Behaviour::Down => {}
        Behaviour::Refusing(field0) => { let _: (u16,) = (field0,); }
    } }
    fn traits(it: Behaviour) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::lab::webhook_receiver::Received) { let lyncpin::lab::webhook_receiver::Received { id, timestamp, signature, body, payload } = it; let _: (String, String, String, String, Value) = (id, timestamp, signature, body, payload); }
    fn traits(it: lyncpin::lab::webhook_receiver::Received) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn start(address: SocketAddr, secret: &str) -> std::io::Result<lyncpin::lab::webhook_receiver::Receiver> { spawnable(lyncpin::lab::webhook_receiver::Receiver::start(address, secret)).await }
    fn address(it: &lyncpin::lab::webhook_receiver::Receiver) -> SocketAddr { lyncpin::lab::webhook_receiver::Receiver::address(it) }
    fn url(it: &lyncpin::lab::webhook_receiver::Receiver) -> String { lyncpin::lab::webhook_receiver::Receiver::url(it) }
    fn settings(it: &lyncpin::lab::webhook_receiver::Receiver, folder: &Path) -> std::io::Result<String> { lyncpin::lab::webhook_receiver::Receiver::settings(it, folder) }
    fn set(it: &lyncpin::lab::webhook_receiver::Receiver, behaviour: Behaviour) { lyncpin::lab::webhook_receiver::Receiver::set(it, behaviour) }
    fn received(it: &lyncpin::lab::webhook_receiver::Receiver) -> Vec<lyncpin::lab::webhook_receiver::Received> { lyncpin::lab::webhook_receiver::Receiver::received(it) }
    fn violations(it: &lyncpin::lab::webhook_receiver::Receiver) -> Vec<String> { lyncpin::lab::webhook_receiver::Receiver::violations(it) }
    fn traits(it: lyncpin::lab::webhook_receiver::Receiver) -> impl Send + Sync + Unpin { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::lab::webhook_receiver::SECRET }; } };
use lyncpin::lab::workload as _;
const _: () = {
    fn fields(it: lyncpin::lab::workload::Asked) { let lyncpin::lab::workload::Asked { answered, unanswered, longest_pause_ms } = it; let _: (usize, usize, u64) = (answered, unanswered, longest_pause_ms); }
    fn other_path(it: lyncpin::lab::office::Asked) -> lyncpin::lab::workload::Asked { it }
    fn traits<'de>(it: lyncpin::lab::workload::Asked) -> impl Serialize + Deserialize<'de> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: CallFailure) { match it {
        CallFailure::Refused { service, why } => { let _: (&'static str, String) = (service, why); }
        CallFailure::Unanswered { service, why } => { let _: (&'static str, Unanswered) = (service, why); }
        CallFailure::Missing { event, who } => { let _: (&'static str, &'static str) = (event, who); }
        CallFailure::LeftOver { who } => { let _: (&'static str,) = (who,); }
    } }
    fn other_path(it: lyncpin::lab::users::CallFailure) -> CallFailure { it }
    fn traits(it: CallFailure) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'a>(it: Caller<'a>) { let Caller { user, who, patience, results } = it; let _: (&'a RccUser, &'static str, Duration, &'a dyn Results) = (user, who, patience, results); }
    async fn call_outside<'any>(it: &Caller<'any>, number: &str, plan: &lyncpin::lab::workload::Plan) -> Result<String, CallFailure> { spawnable(<Caller<'any>>::call_outside(it, number, plan)).await }
    async fn call_once<'any>(it: &Caller<'any>, number: &str, is_held: bool) { spawnable(<Caller<'any>>::call_once(it, number, is_held)).await }
    async fn clear<'any>(it: &Caller<'any>) { spawnable(<Caller<'any>>::clear(it)).await }
    fn new<'a>(user: &'a RccUser, timeout: Duration) -> Caller<'a> { <Caller<'a>>::new(user, timeout) }
    async fn make_call<'a>(it: &Caller<'a>, number: &str) -> Result<String, CallFailure> { spawnable(<Caller<'a>>::make_call(it, number)).await }
    async fn answer<'a>(it: &Caller<'a>, call: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::answer(it, call)).await }
    async fn hold<'a>(it: &Caller<'a>, call: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::hold(it, call)).await }
    async fn retrieve<'a>(it: &Caller<'a>, call: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::retrieve(it, call)).await }
    async fn hang_up<'a>(it: &Caller<'a>, call: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::hang_up(it, call)).await }
    async fn transfer<'a>(it: &Caller<'a>, call: &str, to: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::transfer(it, call, to)).await }
    async fn sees<'a, T>(it: &Caller<'a>, event: &'static str, inspect: impl FnMut(&lyncpin::client::CallView) -> Option<T>) -> Result<T, CallFailure> { <Caller<'a>>::sees::<T>(it, event, inspect).await }
    async fn is_in<'a>(it: &Caller<'a>, phase: lyncpin::client::Phase, call: &str, event: &'static str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::is_in(it, phase, call, event)).await }
    async fn ring<'a>(it: &Caller<'a>, callee: Caller<'_>, number: &str) -> Result<(String, String), CallFailure> { spawnable(<Caller<'a>>::ring(it, callee, number)).await }
    async fn connect<'a>(it: &Caller<'a>, call: &str, callee: Caller<'_>, theirs: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::connect(it, call, callee, theirs)).await }
    async fn sees_end<'a>(it: &Caller<'a>, call: &str) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::sees_end(it, call)).await }
    async fn hang_up_all<'a>(it: &Caller<'a>) { spawnable(<Caller<'a>>::hang_up_all(it)).await }
    async fn is_idle<'a>(it: &Caller<'a>) -> Result<(), CallFailure> { spawnable(<Caller<'a>>::is_idle(it)).await }
    fn traits<'a>(it: Caller<'a>) -> impl Clone + Copy + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Mix) { let Mix { asking, callers, called, talkers, churners, switchers } = it; let _: (usize, usize, usize, usize, usize, usize) = (asking, callers, called, talkers, churners, switchers); }
    fn busy(it: Mix) -> usize { Mix::busy(it) }
    fn traits(it: Mix) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: Duration = const { lyncpin::lab::workload::PATIENCE }; } };
const _: () = {
    fn fields(it: lyncpin::lab::workload::Plan) { let lyncpin::lab::workload::Plan { is_answered, is_held, is_transferred, talk } = it; let _: (bool, bool, bool, Duration) = (is_answered, is_held, is_transferred, talk); }
    fn traits(it: lyncpin::lab::workload::Plan) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'a>(it: Players<'a>) { let Players { caller, callee, third } = it; let _: (Caller<'a>, Option<Caller<'a>>, Option<Caller<'a>>) = (caller, callee, third); }
    async fn play<'any>(it: &Players<'any>, number: &str, plan: &lyncpin::lab::workload::Plan) -> Result<(), CallFailure> { spawnable(<Players<'any>>::play(it, number, plan)).await }
    fn traits<'a>(it: Players<'a>) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: Results { it }
    fn as_object<This>(it: &This) -> &dyn Results where This: Results { it }
    fn answered<This>(it: &This, argument1: &'static str, argument2: &str, argument3: &Result<lyncpin::client::Reply, Unanswered>) where This: Results { <This as Results>::answered(it, argument1, argument2, argument3) }
    fn took<This>(it: &This, argument1: Step, argument2: Duration) where This: Results { <This as Results>::took(it, argument1, argument2) }
    fn left_over<This>(it: &This) where This: Results { <This as Results>::left_over(it) }
    fn signs_out<This>(it: &This, argument1: &RccUser) where This: Results { <This as Results>::signs_out(it, argument1) }
    fn signed_in<This>(it: &This, argument1: &RccUser) where This: Results { <This as Results>::signed_in(it, argument1) }
    struct Least<Own>(Own);
    impl<Own> Results for Least<Own> where Self: Send + Sync {
    }
    struct Most<Own>(Own);
    impl<Own> Results for Most<Own> where Self: Send + Sync {
        fn answered(self: &Self, _: &'static str, _: &str, _: &Result<lyncpin::client::Reply, Unanswered>) { any() }
        fn took(self: &Self, _: Step, _: Duration) { any() }
        fn left_over(self: &Self) { any() }
        fn signs_out(self: &Self, _: &RccUser) { any() }
        fn signed_in(self: &Self, _: &RccUser) { any() }
    }
    fn traits(it: ()) -> impl Results { it }
};
const _: () = {
    fn new(ease: u32) -> Shift { Shift::new(ease) }
    fn end(it: &Shift) { Shift::end(it) }
    fn goes_on(it: &Shift) -> bool { Shift::goes_on(it) }
    async fn pause(it: &Shift, ms: u64) { spawnable(Shift::pause(it, ms)).await }
    fn traits(it: Shift) -> impl Clone + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Step) { match it {
        Step::Ring => {}
        Step::RingOutside => {}
        Step::Answer => {}
    } }
    fn traits(it: Step) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Workload) { let Workload { shift, .. } = it; let _: (Shift,) = (shift,); }
    fn new(results: Arc<dyn Results>, pbx: PbxControl, ease: u32) -> Workload { Workload::new(results, pbx, ease) }
    fn number(it: &Workload) -> String { Workload::number(it) }
    fn caller<'a>(it: &'a Workload, user: &'a RccUser) -> Caller<'a> { Workload::caller(it, user) }
    async fn start(it: &Workload, users: &[RccUser], mix: Mix, seed: u64, tasks: &mut JoinSet<()>) { spawnable(Workload::start(it, users, mix, seed, tasks)).await }
    fn traits(it: Workload) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = { async fn ask(user: RccUser, service: lyncpin::csta::Service, pauses_ms: [u64; 2], shift: Shift) -> lyncpin::lab::workload::Asked { spawnable(lyncpin::lab::workload::ask(user, service, pauses_ms, shift)).await } };
const _: () = { async fn blind_times_ms<P, F>(idle: &[P], calls_max: usize, call: impl Fn(P) -> F) -> std::io::Result<Vec<u64>> where P: Clone, F: Future<Output = std::io::Result<()>> { lyncpin::lab::workload::blind_times_ms::<P, F>(idle, calls_max, call).await } };
const _: () = { async fn talk(caller: &RccUser, callee: &RccUser, timeout: Duration) -> Result<(String, String), CallFailure> { spawnable(lyncpin::lab::workload::talk(caller, callee, timeout)).await } };
use lyncpin::logging as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::logging::AUDIT }; } };
const _: () = {
    fn fields(it: BadFilter) { let BadFilter = it; }
    fn traits(it: BadFilter) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn configured<'this>(it: &'this lyncpin::logging::Filter) -> &'this str { lyncpin::logging::Filter::configured(it) }
    fn now(it: &lyncpin::logging::Filter) -> (String, Option<Duration>) { lyncpin::logging::Filter::now(it) }
    fn take(it: &lyncpin::logging::Filter, filter: &str, length: Option<Duration>) -> Result<u64, BadFilter> { lyncpin::logging::Filter::take(it, filter, length) }
    fn come_back(it: &lyncpin::logging::Filter, change: u64) -> bool { lyncpin::logging::Filter::come_back(it, change) }
    fn traits(it: lyncpin::logging::Filter) -> impl Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = { fn filter() -> Option<&'static lyncpin::logging::Filter> { lyncpin::logging::filter() } };
const _: () = { fn start(log: &lyncpin::config::Log) { lyncpin::logging::start(log) } };
use lyncpin::machine as _;
use lyncpin::machine::alone as _;
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::alone::ALONE_AFTER_MS }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::alone::LAST_RESORT }; } };
const _: () = {
    fn variants(it: lyncpin::machine::alone::Mode) { match it {
        lyncpin::machine::alone::Mode::Paired => {}
        lyncpin::machine::alone::Mode::Alone => {}
    } }
    fn traits(it: lyncpin::machine::alone::Mode) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::ask as _;
use lyncpin::machine::call as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::call::CALLS_MAX }; } };
const _: () = {
    fn fields(it: lyncpin::machine::call::Call) { let lyncpin::machine::call::Call { local, calling, called, parties, is_offered } = it; let _: (LocalState, DeviceRef, DeviceRef, BTreeMap<String, LocalState>, bool) = (local, calling, called, parties, is_offered); }
    fn new(local: LocalState) -> lyncpin::machine::call::Call { lyncpin::machine::call::Call::new(local) }
    fn traits<'de>(it: lyncpin::machine::call::Call) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::call::Calls) { let lyncpin::machine::call::Calls(field0) = it; let _: (BTreeMap<String, lyncpin::machine::call::Call>,) = (field0,); }
    fn len(it: &lyncpin::machine::call::Calls) -> usize { lyncpin::machine::call::Calls::len(it) }
    fn is_empty(it: &lyncpin::machine::call::Calls) -> bool { lyncpin::machine::call::Calls::is_empty(it) }
    fn contains(it: &lyncpin::machine::call::Calls, call: &str) -> bool { lyncpin::machine::call::Calls::contains(it, call) }
    fn apply(it: &mut lyncpin::machine::call::Calls, local_device: &str, event: &EventBody) { lyncpin::machine::call::Calls::apply(it, local_device, event) }
    fn traits<'de>(it: lyncpin::machine::call::Calls) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::call::PARTIES_MAX }; } };
use lyncpin::machine::device as _;
const _: () = {
    fn fields(it: DeviceId) { let DeviceId { device, partition, .. } = it; let _: (Option<String>, Option<String>) = (device, partition); }
    fn read(text: &str) -> DeviceId { DeviceId::read(text) }
    fn key<'this>(it: &'this DeviceId) -> &'this str { DeviceId::key(it) }
    fn is(it: &DeviceId, other: &DeviceId) -> bool { DeviceId::is(it, other) }
    fn traits(it: DeviceId) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn is_same_device(one: &str, other: &str) -> bool { lyncpin::machine::device::is_same_device(one, other) } };
const _: () = { fn plain(text: &str) -> &str { lyncpin::machine::device::plain(text) } };
use lyncpin::machine::dial_plan as _;
const _: () = {
    fn fields(it: BadPattern) { let BadPattern(field0) = it; let _: (String,) = (field0,); }
    fn traits(it: BadPattern) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: By) { match it {
        By::Unchanged => {}
        By::Rule(field0) => { let _: (usize,) = (field0,); }
        By::AddressBook(field0) => { let _: (usize,) = (field0,); }
        By::CompanyNumber => {}
        By::LocalCall => {}
        By::NationalCall => {}
        By::InternationalCall => {}
    } }
    fn traits(it: By) -> impl Clone + Eq + PartialEq + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(settings: lyncpin::config::DialPlan, rules: Vec<Rule>, address_book: Vec<Rule>) -> lyncpin::machine::dial_plan::DialPlan { lyncpin::machine::dial_plan::DialPlan::new(settings, rules, address_book) }
    fn outside_line<'this>(it: &'this lyncpin::machine::dial_plan::DialPlan) -> &'this str { lyncpin::machine::dial_plan::DialPlan::outside_line(it) }
    fn dialled(it: &lyncpin::machine::dial_plan::DialPlan, tel: &Tel, link: &str) -> Translated { lyncpin::machine::dial_plan::DialPlan::dialled(it, tel, link) }
    fn shown(it: &lyncpin::machine::dial_plan::DialPlan, tel: &Tel, link: &str) -> Translated { lyncpin::machine::dial_plan::DialPlan::shown(it, tel, link) }
    fn global(it: &lyncpin::machine::dial_plan::DialPlan, tel: &Tel) -> Option<Translated> { lyncpin::machine::dial_plan::DialPlan::global(it, tel) }
    fn traits(it: lyncpin::machine::dial_plan::DialPlan) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Rule) { let Rule { place, .. } = it; let _: (usize,) = (place,); }
    fn new(place: usize, rule: &DialRule) -> Result<Rule, BadPattern> { Rule::new(place, rule) }
    fn of(place: usize, pattern: &str, translation: &str) -> Result<Rule, BadPattern> { Rule::of(place, pattern, translation) }
    fn traits(it: Rule) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Translated) { let Translated { number, by } = it; let _: (String, By) = (number, by); }
    fn traits(it: Translated) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::dialog as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::dialog::ALLOW }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::dialog::CSTA_TYPE }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::dialog::DISPOSITION }; } };
const _: () = {
    fn fields(it: Dialog) { let Dialog { call_id, local_tag, remote_tag, local, remote, epid, target, routes, local_cseq, remote_cseq, session_expires_s, timer_supported, expires_at, user_agent, invite_branch, began_cseq, refresh } = it; let _: (String, String, String, String, String, Option<String>, String, Vec<String>, u32, RemoteCSeq, Option<u32>, bool, Moment, String, Option<String>, u32, Option<Refresh>) = (call_id, local_tag, remote_tag, local, remote, epid, target, routes, local_cseq, remote_cseq, session_expires_s, timer_supported, expires_at, user_agent, invite_branch, began_cseq, refresh); }
    fn begin(invite: &lyncpin::sip::Message, local_tag: &str, rules: &lyncpin::machine::rules::Rules, now: Moment) -> Result<Dialog, NotADialog> { Dialog::begin(invite, local_tag, rules, now) }
    fn owns(it: &Dialog, message: &lyncpin::sip::Message) -> bool { Dialog::owns(it, message) }
    fn is_given_up_by(it: &Dialog, request: &lyncpin::sip::Message) -> bool { Dialog::is_given_up_by(it, request) }
    fn refresh(it: &mut Dialog, request: &lyncpin::sip::Message, rules: &lyncpin::machine::rules::Rules, now: Moment) -> Result<(), NotADialog> { Dialog::refresh(it, request, rules, now) }
    fn refreshed_by(it: &mut Dialog, response: &lyncpin::sip::Message, rules: &lyncpin::machine::rules::Rules, now: Moment) -> Result<(), NotADialog> { Dialog::refreshed_by(it, response, rules, now) }
    fn expire_as(it: &mut Dialog, agreed: Option<Agreed>, rules: &lyncpin::machine::rules::Rules, now: Moment) { Dialog::expire_as(it, agreed, rules, now) }
    fn accept(it: &Dialog, open: &OpenRequest, record_routes: &[String], rules: &lyncpin::machine::rules::Rules, body: Option<&str>) -> lyncpin::sip::Message { Dialog::accept(it, open, record_routes, rules, body) }
    fn answer(it: &Dialog, open: &OpenRequest, status: u16, reason: &str, rules: &lyncpin::machine::rules::Rules, body: Option<&str>) -> lyncpin::sip::Message { Dialog::answer(it, open, status, reason, rules, body) }
    fn request(it: &mut Dialog, method: &str, rules: &lyncpin::machine::rules::Rules, body: Option<&str>, routed: bool) -> (lyncpin::sip::Message, NextHop) { Dialog::request(it, method, rules, body, routed) }
    fn traits<'de>(it: Dialog) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: NotADialog) { match it {
        NotADialog::Malformed(field0) => { let _: (Malformed,) = (field0,); }
        NotADialog::NoContact => {}
        NotADialog::NoFromTag => {}
        NotADialog::TooManyRoutes => {}
    } }
    fn traits(it: NotADialog) -> impl Clone + Eq + PartialEq + From<Malformed> + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::dialog::ROUTES_MAX }; } };
const _: () = {
    fn fields(it: Refresh) { let Refresh { at, asked } = it; let _: (Moment, Option<u32>) = (at, asked); }
    fn traits<'de>(it: Refresh) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::dialog::SUPPORTED }; } };
const _: () = { fn constant() { let _: [&'static str; 2] = const { lyncpin::machine::dialog::UNDERSTOOD }; } };
use lyncpin::machine::dialog_kind as _;
const _: () = {
    fn variants(it: DialogKind) { match it {
        DialogKind::Session => {}
        DialogKind::Subscription => {}
        DialogKind::Voice => {}
    } }
    fn of(request: &lyncpin::sip::Message) -> DialogKind { DialogKind::of(request) }
    fn traits(it: DialogKind) -> impl Clone + Eq + PartialEq + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::dialog_kind::VOICE_TAG }; } };
use lyncpin::machine::directory as _;
const _: () = {
    fn fields(it: Appearance) { let Appearance { sip, line, device, partition, licensed, system } = it; let _: (String, String, String, Option<String>, bool, Option<String>) = (sip, line, device, partition, licensed, system); }
    fn other_path(it: lyncpin::directory::Appearance) -> Appearance { it }
    fn new(sip: impl Into<String>, line: impl Into<String>, device: impl Into<String>) -> Appearance { Appearance::new(sip, line, device) }
    fn device_in_partition<'this>(it: &'this Appearance) -> Cow<'this, str> { Appearance::device_in_partition(it) }
    fn borrowed<'this>(it: &'this Appearance) -> AppearanceRef<'this> { Appearance::borrowed(it) }
    fn faults(it: &Appearance) -> impl Iterator<Item = lyncpin::machine::directory::Fault> + use<> { Appearance::faults(it) }
    fn traits<'de, 'any>(it: Appearance) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + From<AppearanceRef<'any>> + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'a>(it: AppearanceRef<'a>) { let AppearanceRef { sip, line, device, partition, licensed, system } = it; let _: (&'a str, &'a str, &'a str, Option<&'a str>, bool, Option<&'a str>) = (sip, line, device, partition, licensed, system); }
    fn other_path<'a>(it: lyncpin::directory::AppearanceRef<'a>) -> AppearanceRef<'a> { it }
    fn traits<'a>(it: AppearanceRef<'a>) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::directory::Directory) -> lyncpin::machine::directory::Directory { it }
    fn device_of<'this>(it: &'this lyncpin::machine::directory::Directory, tel: &Tel, system: Option<&str>) -> Option<&'this str> { lyncpin::machine::directory::Directory::device_of(it, tel, system) }
    fn new(appearances: impl IntoIterator<Item = Appearance>) -> Result<lyncpin::machine::directory::Directory, Vec<EntryFault>> { lyncpin::machine::directory::Directory::new(appearances) }
    fn placed(appearances: impl IntoIterator<Item = (u32, Appearance)>) -> Result<lyncpin::machine::directory::Directory, Vec<EntryFault>> { lyncpin::machine::directory::Directory::placed(appearances) }
    fn patched(it: &lyncpin::machine::directory::Directory, users: &BTreeSet<u64>, entries: Vec<(u32, Appearance)>) -> Option<lyncpin::machine::directory::Directory> { lyncpin::machine::directory::Directory::patched(it, users, entries) }
    fn entries_of<'this>(it: &'this lyncpin::machine::directory::Directory, user: u64) -> impl Iterator<Item = (u32, AppearanceRef<'this>)> { lyncpin::machine::directory::Directory::entries_of(it, user) }
    fn ranked_entries_of<'this>(it: &'this lyncpin::machine::directory::Directory, user: u64) -> Vec<(usize, AppearanceRef<'this>)> { lyncpin::machine::directory::Directory::ranked_entries_of(it, user) }
    fn len(it: &lyncpin::machine::directory::Directory) -> usize { lyncpin::machine::directory::Directory::len(it) }
    fn is_empty(it: &lyncpin::machine::directory::Directory) -> bool { lyncpin::machine::directory::Directory::is_empty(it) }
    fn iter<'this>(it: &'this lyncpin::machine::directory::Directory) -> impl Iterator<Item = AppearanceRef<'this>> { lyncpin::machine::directory::Directory::iter(it) }
    fn heap_bytes(it: &lyncpin::machine::directory::Directory) -> usize { lyncpin::machine::directory::Directory::heap_bytes(it) }
    fn appearance(it: &lyncpin::machine::directory::Directory, sip_user: &str, line: Option<&str>) -> Result<Appearance, lyncpin::machine::refusal::Refusal> { lyncpin::machine::directory::Directory::appearance(it, sip_user, line) }
    fn chosen_appearance(it: &lyncpin::machine::directory::Directory, sip_user: &str, line: Option<&str>, chosen: Option<&lyncpin::machine::personal_phone::Choice>) -> Result<Appearance, lyncpin::machine::refusal::Refusal> { lyncpin::machine::directory::Directory::chosen_appearance(it, sip_user, line, chosen) }
    fn entry_of(it: &lyncpin::machine::directory::Directory, sip_user: &str, chosen: &lyncpin::machine::personal_phone::Choice) -> Option<Appearance> { lyncpin::machine::directory::Directory::entry_of(it, sip_user, chosen) }
    fn may_keep(it: &lyncpin::machine::directory::Directory, appearance: &Appearance) -> Result<(), lyncpin::machine::refusal::Refusal> { lyncpin::machine::directory::Directory::may_keep(it, appearance) }
    fn appearances_of<'this>(it: &'this lyncpin::machine::directory::Directory, sip_user: &str) -> impl Iterator<Item = AppearanceRef<'this>> { lyncpin::machine::directory::Directory::appearances_of(it, sip_user) }
    fn entries_of_device<'this>(it: &'this lyncpin::machine::directory::Directory, device: &str, system: Option<&str>) -> impl Iterator<Item = AppearanceRef<'this>> { lyncpin::machine::directory::Directory::entries_of_device(it, device, system) }
    fn line_of_device<'this>(it: &'this lyncpin::machine::directory::Directory, device: &str, system: Option<&str>) -> Option<&'this str> { lyncpin::machine::directory::Directory::line_of_device(it, device, system) }
    fn device_of_number<'this>(it: &'this lyncpin::machine::directory::Directory, number: &str, system: Option<&str>) -> Option<&'this str> { lyncpin::machine::directory::Directory::device_of_number(it, number, system) }
    fn systems<'this>(it: &'this lyncpin::machine::directory::Directory) -> BTreeSet<Option<&'this str>> { lyncpin::machine::directory::Directory::systems(it) }
    fn shared_stations(it: &lyncpin::machine::directory::Directory) -> Vec<SharedStation> { lyncpin::machine::directory::Directory::shared_stations(it) }
    fn traits(it: lyncpin::machine::directory::Directory) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: EntryFault) { let EntryFault { row, fault } = it; let _: (usize, lyncpin::machine::directory::Fault) = (row, fault); }
    fn traits(it: EntryFault) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::directory::FIELD_BYTES_MAX }; } };
const _: () = {
    fn variants(it: lyncpin::machine::directory::Fault) { match it {
        lyncpin::machine::directory::Fault::Sip => {}
        lyncpin::machine::directory::Fault::Line(field0) => { let _: (NumberError,) = (field0,); }
        lyncpin::machine::directory::Fault::LineScheme => {}
        lyncpin::machine::directory::Fault::DeviceEmpty => {}
        lyncpin::machine::directory::Fault::TooLong { field, bytes } => { let _: (&'static str, usize) = (field, bytes); }
        lyncpin::machine::directory::Fault::Duplicate { first_row } => { let _: (usize,) = (first_row,); }
        lyncpin::machine::directory::Fault::TooMany => {}
    } }
    fn field(it: &lyncpin::machine::directory::Fault) -> Option<&'static str> { lyncpin::machine::directory::Fault::field(it) }
    fn traits(it: lyncpin::machine::directory::Fault) -> impl Clone + Eq + PartialEq + From<NumberError> + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SharedStation) { let SharedStation { first_row, row } = it; let _: (usize, usize) = (first_row, row); }
    fn traits(it: SharedStation) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::directory::USERS_MAX }; } };
const _: () = { fn address_of_record(sip: &str) -> Option<(&str, &str)> { lyncpin::machine::directory::address_of_record(sip) } };
const _: () = { fn user_hash(sip: &str) -> Option<u64> { lyncpin::machine::directory::user_hash(sip) } };
use lyncpin::machine::effect as _;
const _: () = {
    fn variants(it: lyncpin::machine::effect::Effect) { match it {
        lyncpin::machine::effect::Effect::Respond { flow, message, others } => { let _: (lyncpin::machine::input::FlowId, lyncpin::sip::Message, Vec<(lyncpin::machine::input::FlowId, lyncpin::sip::Message)>) = (flow, message, others); }
        lyncpin::machine::effect::Effect::Send { message, next_hop } => { let _: (lyncpin::sip::Message, NextHop) = (message, next_hop); }
        lyncpin::machine::effect::Effect::Invoke { ask, service, deadline } => { let _: (ServiceId, lyncpin::csta::Service, Moment) = (ask, service, deadline); }
        lyncpin::machine::effect::Effect::Recovered => {}
        lyncpin::machine::effect::Effect::HasCalls(field0) => { let _: (bool,) = (field0,); }
        lyncpin::machine::effect::Effect::PhoneChanged { former, former_link } => { let _: (Box<Appearance>, String) = (former, former_link); }
        lyncpin::machine::effect::Effect::Note(field0) => { let _: (lyncpin::machine::effect::Note,) = (field0,); }
        lyncpin::machine::effect::Effect::End(field0) => { let _: (EndReason,) = (field0,); }
    } }
    fn traits(it: lyncpin::machine::effect::Effect) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: EndReason) { match it {
        EndReason::SignedOut => {}
        EndReason::Expired => {}
        EndReason::Gone => {}
        EndReason::NeverConfirmed => {}
        EndReason::RouteLost => {}
        EndReason::Superseded => {}
        EndReason::Closed => {}
    } }
    fn ALL() { let _: [EndReason; 7] = const { EndReason::ALL }; }
    fn name(it: EndReason) -> &'static str { EndReason::name(it) }
    fn description(it: EndReason) -> &'static str { EndReason::description(it) }
    fn traits(it: EndReason) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: NextHop) { let NextHop { host, port, secure } = it; let _: (String, u16, bool) = (host, port, secure); }
    fn traits(it: NextHop) -> impl Clone + Eq + PartialEq + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::effect::Note) { match it {
        lyncpin::machine::effect::Note::LateCSeq { seen, got } => { let _: (u32, u32) = (seen, got); }
        lyncpin::machine::effect::Note::EventUnanswered => {}
        lyncpin::machine::effect::Note::AnswersNoEvents => {}
        lyncpin::machine::effect::Note::EventDisliked { status } => { let _: (u16,) = (status,); }
        lyncpin::machine::effect::Note::NotTrusted { status } => { let _: (u16,) = (status,); }
        lyncpin::machine::effect::Note::OutboxOverflow => {}
        lyncpin::machine::effect::Note::Reconciled { events } => { let _: (usize,) = (events,); }
        lyncpin::machine::effect::Note::MonitorFailed => {}
        lyncpin::machine::effect::Note::SnapshotFailed => {}
        lyncpin::machine::effect::Note::BadBody => {}
        lyncpin::machine::effect::Note::RefusedHere { service } => { let _: (&'static str,) = (service,); }
        lyncpin::machine::effect::Note::Settled { service, verdict } => { let _: (&'static str, &'static str) = (service, verdict); }
    } }
    fn name(it: &lyncpin::machine::effect::Note) -> &'static str { lyncpin::machine::effect::Note::name(it) }
    fn traits(it: lyncpin::machine::effect::Note) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::input as _;
const _: () = {
    fn fields(it: lyncpin::machine::input::FlowId) { let lyncpin::machine::input::FlowId(field0) = it; let _: (u64,) = (field0,); }
    fn GONE() { let _: lyncpin::machine::input::FlowId = const { lyncpin::machine::input::FlowId::GONE }; }
    fn traits<'de>(it: lyncpin::machine::input::FlowId) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::input::Input) { match it {
        lyncpin::machine::input::Input::Request { flow, message } => { let _: (lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = (flow, message); }
        lyncpin::machine::input::Input::Response { message } => { let _: (Box<lyncpin::sip::Message>,) = (message,); }
        lyncpin::machine::input::Input::Undeliverable { cseq } => { let _: (u32,) = (cseq,); }
        lyncpin::machine::input::Input::Reachable => {}
        lyncpin::machine::input::Input::FlowLost => {}
        lyncpin::machine::input::Input::LinkUp { features } => { let _: (Option<Arc<Features>>,) = (features,); }
        lyncpin::machine::input::Input::LinkDown => {}
        lyncpin::machine::input::Input::Settled { ask, result } => { let _: (ServiceId, Result<Outcome, LinkFailed>) = (ask, result); }
        lyncpin::machine::input::Input::PbxEvent { event } => { let _: (lyncpin::csta::Event,) = (event,); }
        lyncpin::machine::input::Input::Missed => {}
        lyncpin::machine::input::Input::Chosen { appearance, link } => { let _: (Box<Appearance>, String) = (appearance, link); }
        lyncpin::machine::input::Input::Tick => {}
        lyncpin::machine::input::Input::Retire { why } => { let _: (Retire,) = (why,); }
    } }
    fn fingerprint(it: &lyncpin::machine::input::Input) -> u64 { lyncpin::machine::input::Input::fingerprint(it) }
    fn traits(it: lyncpin::machine::input::Input) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Retire) { match it {
        Retire::Superseded => {}
        Retire::Closed => {}
    } }
    fn traits(it: Retire) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::link as _;
const _: () = {
    fn variants(it: Beat) { match it {
        Beat::Quiet => {}
        Beat::Ask => {}
        Beat::Dead => {}
    } }
    fn traits(it: Beat) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::link::Effect) { match it {
        lyncpin::machine::link::Effect::Connect { generation } => { let _: (u64,) = (generation,); }
        lyncpin::machine::link::Effect::Disconnect { generation } => { let _: (u64,) = (generation,); }
        lyncpin::machine::link::Effect::LinkRequest(field0) => { let _: (LinkRequest,) = (field0,); }
        lyncpin::machine::link::Effect::Send { ticket } => { let _: (Ticket,) = (ticket,); }
        lyncpin::machine::link::Effect::Settle { ticket, result } => { let _: (Ticket, Result<Outcome, LinkFailed>) = (ticket, result); }
        lyncpin::machine::link::Effect::Report(field0) => { let _: (lyncpin::csta::Event,) = (field0,); }
        lyncpin::machine::link::Effect::Up { generation, resumed } => { let _: (u64, bool) = (generation, resumed); }
        lyncpin::machine::link::Effect::EventsLost => {}
        lyncpin::machine::link::Effect::Waiting { trouble } => { let _: (lyncpin::machine::link::Trouble,) = (trouble,); }
        lyncpin::machine::link::Effect::Down { trouble } => { let _: (lyncpin::machine::link::Trouble,) = (trouble,); }
    } }
    fn traits(it: lyncpin::machine::link::Effect) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::machine::link::Pulse) -> Heartbeat { it }
    fn new(interval_ms: u64, misses_max: u32, now: Moment) -> Heartbeat { Heartbeat::new(interval_ms, misses_max, now) }
    fn received(it: &mut Heartbeat, now: Moment) { Heartbeat::received(it, now) }
    fn answered(it: &mut Heartbeat, now: Moment) -> Option<u64> { Heartbeat::answered(it, now) }
    fn asked(it: &mut Heartbeat, now: Moment) { Heartbeat::asked(it, now) }
    fn beat(it: &mut Heartbeat, now: Moment) -> Beat { Heartbeat::beat(it, now) }
    fn deadline(it: &Heartbeat) -> Moment { Heartbeat::deadline(it) }
    fn traits(it: Heartbeat) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::link::Input) { match it {
        lyncpin::machine::link::Input::Start => {}
        lyncpin::machine::link::Input::Drain => {}
        lyncpin::machine::link::Input::Connected { generation } => { let _: (u64,) = (generation,); }
        lyncpin::machine::link::Input::Closed { generation, trouble } => { let _: (u64, lyncpin::machine::link::Trouble) = (generation, trouble); }
        lyncpin::machine::link::Input::Received { generation, received } => { let _: (u64, lyncpin::machine::link::Received) = (generation, received); }
        lyncpin::machine::link::Input::Ask { ticket, kind, timeout_ms } => { let _: (Ticket, ServiceKind, u64) = (ticket, kind, timeout_ms); }
        lyncpin::machine::link::Input::NotTaken { ticket } => { let _: (Ticket,) = (ticket,); }
        lyncpin::machine::link::Input::Tick => {}
    } }
    fn traits(it: lyncpin::machine::link::Input) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn NONE() { let _: Jitter = const { Jitter::NONE }; }
    fn from_random(random: u64) -> Jitter { Jitter::from_random(random) }
    fn spread(it: Jitter, ms: u64) -> u64 { Jitter::spread(it, ms) }
    fn traits(it: Jitter) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(timing: LinkTiming) -> lyncpin::machine::link::Link { lyncpin::machine::link::Link::new(timing) }
    fn state(it: &lyncpin::machine::link::Link) -> LinkState { lyncpin::machine::link::Link::state(it) }
    fn generation(it: &lyncpin::machine::link::Link) -> u64 { lyncpin::machine::link::Link::generation(it) }
    fn is_current(it: &lyncpin::machine::link::Link, generation: u64) -> bool { lyncpin::machine::link::Link::is_current(it, generation) }
    fn last_trouble<'this>(it: &'this lyncpin::machine::link::Link) -> Option<&'this lyncpin::machine::link::Trouble> { lyncpin::machine::link::Link::last_trouble(it) }
    fn next_try(it: &lyncpin::machine::link::Link) -> Option<Moment> { lyncpin::machine::link::Link::next_try(it) }
    fn outstanding(it: &lyncpin::machine::link::Link) -> usize { lyncpin::machine::link::Link::outstanding(it) }
    fn heartbeat_rtt_ms(it: &lyncpin::machine::link::Link) -> Option<u64> { lyncpin::machine::link::Link::heartbeat_rtt_ms(it) }
    fn deadline(it: &lyncpin::machine::link::Link) -> Option<Moment> { lyncpin::machine::link::Link::deadline(it) }
    fn step(it: &mut lyncpin::machine::link::Link, input: lyncpin::machine::link::Input, now: Moment, jitter: Jitter) -> Vec<lyncpin::machine::link::Effect> { lyncpin::machine::link::Link::step(it, input, now, jitter) }
    fn traits(it: lyncpin::machine::link::Link) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LinkRequest) { match it {
        LinkRequest::Login => {}
        LinkRequest::ResetTimer => {}
        LinkRequest::AskStatus => {}
        LinkRequest::AnswerStatus { invoke } => { let _: (u16,) = (invoke,); }
        LinkRequest::Logout => {}
    } }
    fn other_path(it: lyncpin::machine::link::Say) -> LinkRequest { it }
    fn traits(it: LinkRequest) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LinkState) { match it {
        LinkState::Down => {}
        LinkState::Connecting => {}
        LinkState::Authenticating => {}
        LinkState::Syncing => {}
        LinkState::Up => {}
        LinkState::Draining => {}
    } }
    fn name(it: LinkState) -> &'static str { LinkState::name(it) }
    fn traits(it: LinkState) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LinkTiming) { let LinkTiming { heartbeat_ms, heartbeat_misses_max, connect_timeout_ms, request_timeout_ms, backoff_min_ms, backoff_max_ms, outstanding_max } = it; let _: (u64, u32, u64, u64, u64, u64, usize) = (heartbeat_ms, heartbeat_misses_max, connect_timeout_ms, request_timeout_ms, backoff_min_ms, backoff_max_ms, outstanding_max); }
    fn of(link: &Cti) -> LinkTiming { LinkTiming::of(link) }
    fn traits(it: LinkTiming) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: LoginRefusal) { match it {
        LoginRefusal::InvalidApplicationInfo => {}
        LoginRefusal::ProtocolVersionNotSupported => {}
        LoginRefusal::ServerResourcesBusy => {}
        LoginRefusal::MaxNumberSessions => {}
        LoginRefusal::MissingRights(field0) => { let _: (Box<str>,) = (field0,); }
        LoginRefusal::NoServerActive(field0) => { let _: (Box<str>,) = (field0,); }
        LoginRefusal::Application(field0) => { let _: (Box<str>,) = (field0,); }
        LoginRefusal::Unspecified => {}
        LoginRefusal::Unreadable(field0) => { let _: (Box<str>,) = (field0,); }
    } }
    fn remedy(it: &LoginRefusal) -> &'static str { LoginRefusal::remedy(it) }
    fn traits(it: LoginRefusal) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn put(it: &mut OpenAsks, ticket: Ticket, kind: ServiceKind, deadline: Moment) { OpenAsks::put(it, ticket, kind, deadline) }
    fn take(it: &mut OpenAsks, ticket: Ticket) -> Option<ServiceKind> { OpenAsks::take(it, ticket) }
    fn kind(it: &OpenAsks, ticket: Ticket) -> Option<ServiceKind> { OpenAsks::kind(it, ticket) }
    fn take_expired(it: &mut OpenAsks, now: Moment) -> Option<(Ticket, ServiceKind)> { OpenAsks::take_expired(it, now) }
    fn take_all(it: &mut OpenAsks) -> Vec<Ticket> { OpenAsks::take_all(it) }
    fn deadline(it: &OpenAsks) -> Option<Moment> { OpenAsks::deadline(it) }
    fn len(it: &OpenAsks) -> usize { OpenAsks::len(it) }
    fn is_empty(it: &OpenAsks) -> bool { OpenAsks::is_empty(it) }
    fn traits(it: OpenAsks) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::link::Received) { match it {
        lyncpin::machine::link::Received::Granted { duration_ms, resumed } => { let _: (u64, bool) = (duration_ms, resumed); }
        lyncpin::machine::link::Received::LoginRefused(field0) => { let _: (LoginRefusal,) = (field0,); }
        lyncpin::machine::link::Received::TimerReset { duration_ms } => { let _: (u64,) = (duration_ms,); }
        lyncpin::machine::link::Received::TimerRefused => {}
        lyncpin::machine::link::Received::Terminated => {}
        lyncpin::machine::link::Received::LoggedOut => {}
        lyncpin::machine::link::Received::Status(field0) => { let _: (SystemStatus,) = (field0,); }
        lyncpin::machine::link::Received::StatusReport { invoke, status } => { let _: (u16, SystemStatus) = (invoke, status); }
        lyncpin::machine::link::Received::Answer { ticket, outcome } => { let _: (Ticket, Outcome) = (ticket, outcome); }
        lyncpin::machine::link::Received::Unreadable { ticket, what } => { let _: (Option<Ticket>, lyncpin::machine::link::Unreadable) = (ticket, what); }
        lyncpin::machine::link::Received::Event(field0) => { let _: (lyncpin::csta::Event,) = (field0,); }
        lyncpin::machine::link::Received::Noise => {}
    } }
    fn other_path(it: lyncpin::machine::link::Heard) -> lyncpin::machine::link::Received { it }
    fn traits(it: lyncpin::machine::link::Received) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ServiceKind) { match it {
        ServiceKind::Command => {}
        ServiceKind::Question => {}
        ServiceKind::CallSnapshot => {}
    } }
    fn of(service: &lyncpin::csta::Service) -> ServiceKind { ServiceKind::of(service) }
    fn traits(it: ServiceKind) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SystemStatus) { match it {
        SystemStatus::Usable => {}
        SystemStatus::Lossy => {}
        SystemStatus::Unusable => {}
        SystemStatus::SwitchLost => {}
    } }
    fn named(name: &str) -> Option<SystemStatus> { SystemStatus::named(name) }
    fn traits(it: SystemStatus) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Ticket) { let Ticket(field0) = it; let _: (u64,) = (field0,); }
    fn traits(it: Ticket) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::link::Trouble) { match it {
        lyncpin::machine::link::Trouble::ConnectFailed(field0) => { let _: (Box<str>,) = (field0,); }
        lyncpin::machine::link::Trouble::ConnectTimedOut => {}
        lyncpin::machine::link::Trouble::LoginRefused(field0) => { let _: (LoginRefusal,) = (field0,); }
        lyncpin::machine::link::Trouble::LoginTimedOut => {}
        lyncpin::machine::link::Trouble::ClosedByPbx => {}
        lyncpin::machine::link::Trouble::Broken(field0) => { let _: (ErrorKind,) = (field0,); }
        lyncpin::machine::link::Trouble::ProtocolViolated => {}
        lyncpin::machine::link::Trouble::PbxNotReading => {}
        lyncpin::machine::link::Trouble::HeartbeatMissed => {}
        lyncpin::machine::link::Trouble::SystemNotInService => {}
        lyncpin::machine::link::Trouble::StatusUnanswered => {}
        lyncpin::machine::link::Trouble::SwitchLost => {}
        lyncpin::machine::link::Trouble::SessionTerminated => {}
        lyncpin::machine::link::Trouble::SessionNotProlonged => {}
        lyncpin::machine::link::Trouble::CutOff => {}
        lyncpin::machine::link::Trouble::Drained => {}
    } }
    fn remedy(it: &lyncpin::machine::link::Trouble) -> &'static str { lyncpin::machine::link::Trouble::remedy(it) }
    fn traits(it: lyncpin::machine::link::Trouble) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::link::Unreadable) { let lyncpin::machine::link::Unreadable { why, is_well_formed } = it; let _: (Box<str>, bool) = (why, is_well_formed); }
    fn traits(it: lyncpin::machine::link::Unreadable) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::media as _;
const _: () = { fn is_ignored(request: &lyncpin::sip::Message) -> bool { lyncpin::machine::media::is_ignored(request) } };
const _: () = { fn unreadable(request: &lyncpin::sip::Message) -> Option<(&'static str, &'static str)> { lyncpin::machine::media::unreadable(request) } };
use lyncpin::machine::nearest as _;
const _: () = { fn nearest(user_list: &lyncpin::machine::directory::Directory, user: &str, line: &str) -> Option<usize> { lyncpin::machine::nearest::nearest(user_list, user, line) } };
use lyncpin::machine::number as _;
const _: () = {
    fn variants(it: NumberError) { match it {
        NumberError::Empty => {}
        NumberError::Letter { letter, at } => { let _: (char, usize) = (letter, at); }
        NumberError::NotADigit { found, at } => { let _: (char, usize) = (found, at); }
        NumberError::TooManyDigits { digits } => { let _: (usize,) = (digits,); }
        NumberError::TooLong { bytes } => { let _: (usize,) = (bytes,); }
        NumberError::NotANumber => {}
    } }
    fn other_path(it: lyncpin::machine::tel::NumberError) -> NumberError { it }
    fn traits(it: NumberError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'r>(it: Numbers<'r>) { let Numbers { directory, plan, phone_context, link, system } = it; let _: (&'r lyncpin::machine::directory::Directory, &'r lyncpin::machine::dial_plan::DialPlan, &'r str, &'r str, Option<&'r str>) = (directory, plan, phone_context, link, system); }
    fn dialled<'any>(it: &Numbers<'any>, text: &str) -> Result<String, NumberError> { <Numbers<'any>>::dialled(it, text) }
    fn station<'any>(it: &Numbers<'any>, tel: &Tel) -> Option<String> { <Numbers<'any>>::station(it, tel) }
    fn shown<'any>(it: &Numbers<'any>, device: &str) -> String { <Numbers<'any>>::shown(it, device) }
    fn traits<'r>(it: Numbers<'r>) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::order as _;
const _: () = {
    fn fields<Column>(it: lyncpin::machine::order::Order<Column>) { let lyncpin::machine::order::Order { column, is_descending } = it; let _: (Column, bool) = (column, is_descending); }
    fn place<Column, Key>(it: &lyncpin::machine::order::Order<Column>, key: Option<Key>) -> Place<Key> { <lyncpin::machine::order::Order<Column>>::place::<Key>(it, key) }
    fn traits<'de, Column>(it: lyncpin::machine::order::Order<Column>) -> impl Deserialize<'de> where Column: DeserializeOwned { it }
    fn traits_2<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Clone where Column: Clone { it }
    fn traits_3<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Eq where Column: Eq { it }
    fn traits_4<Column>(it: lyncpin::machine::order::Order<Column>) -> impl PartialEq where Column: PartialEq { it }
    fn traits_5<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Debug where Column: Debug { it }
    fn traits_6<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Copy where Column: Copy { it }
    fn traits_7<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Send where Column: Send { it }
    fn traits_8<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Sync where Column: Sync { it }
    fn traits_9<Column>(it: lyncpin::machine::order::Order<Column>) -> impl Unpin where Column: Unpin { it }
    fn traits_10<Column>(it: lyncpin::machine::order::Order<Column>) -> impl RefUnwindSafe where Column: RefUnwindSafe { it }
    fn traits_11<Column>(it: lyncpin::machine::order::Order<Column>) -> impl UnwindSafe where Column: UnwindSafe { it }
};
const _: () = {
    fn variants<Key>(it: Place<Key>) { match it {
        Place::Ascending(field0) => { let _: (Key,) = (field0,); }
        Place::Descending(field0) => { let _: (Reverse<Key>,) = (field0,); }
        Place::Last => {}
    } }
    fn traits<Key>(it: Place<Key>) -> impl Clone where Key: Clone { it }
    fn traits_2<Key>(it: Place<Key>) -> impl Eq where Key: Eq { it }
    fn traits_3<Key>(it: Place<Key>) -> impl Ord where Key: Ord { it }
    fn traits_4<Key>(it: Place<Key>) -> impl PartialEq where Key: PartialEq { it }
    fn traits_5<Key>(it: Place<Key>) -> impl PartialOrd where Key: PartialOrd { it }
    fn traits_6<Key>(it: Place<Key>) -> impl Debug where Key: Debug { it }
    fn traits_7<Key>(it: Place<Key>) -> impl Send where Key: Send { it }
    fn traits_8<Key>(it: Place<Key>) -> impl Sync where Key: Sync { it }
    fn traits_9<Key>(it: Place<Key>) -> impl Unpin where Key: Unpin { it }
    fn traits_10<Key>(it: Place<Key>) -> impl RefUnwindSafe where Key: RefUnwindSafe { it }
    fn traits_11<Key>(it: Place<Key>) -> impl UnwindSafe where Key: UnwindSafe { it }
};
use lyncpin::machine::out_of_dialog as _;
const _: () = {
    fn fields<'a>(it: NodeState<'a>) { let NodeState { is_red, serves } = it; let _: (bool, &'a dyn Fn(DialogKind) -> bool) = (is_red, serves); }
    fn traits<'a>(it: NodeState<'a>) -> impl Clone + Copy + Unpin { it }
};
const _: () = {
    fn variants(it: Outside) { match it {
        Outside::Ignore => {}
        Outside::Answer(field0) => { let _: (lyncpin::sip::Message,) = (field0,); }
        Outside::SignIn(field0) => { let _: (OpenRequest,) = (field0,); }
        Outside::Cancel(field0) => { let _: (OpenRequest,) = (field0,); }
        Outside::Serve(field0, field1) => { let _: (DialogKind, OpenRequest) = (field0, field1); }
    } }
    fn other_path(it: lyncpin::machine::outside::Outside) -> Outside { it }
    fn traits(it: Outside) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: NodeState<'static> = const { lyncpin::machine::out_of_dialog::SESSIONS_ONLY }; } };
const _: () = {
    fn outside(rules: &lyncpin::machine::rules::Rules, flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message, node: NodeState<'_>) -> Outside { lyncpin::machine::out_of_dialog::outside(rules, flow, request, node) }
    fn outside_2(rules: &lyncpin::machine::rules::Rules, flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message, node: NodeState<'_>) -> Outside { lyncpin::machine::outside::outside(rules, flow, request, node) }
};
use lyncpin::machine::outbox as _;
const _: () = {
    fn fields(it: InFlight) { let InFlight { cseq, outgoing, wait_until } = it; let _: (u32, lyncpin::machine::outbox::Outgoing, Moment) = (cseq, outgoing, wait_until); }
    fn traits<'de>(it: InFlight) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Lane) { match it {
        Lane::Idle => {}
        Lane::InFlight(field0) => { let _: (InFlight,) = (field0,); }
        Lane::Resting { until, outgoing } => { let _: (Moment, lyncpin::machine::outbox::Outgoing) = (until, outgoing); }
        Lane::Held => {}
    } }
    fn traits<'de>(it: Lane) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Outbox) { let Outbox { lane, returned, waiting, rested_ms, is_numbered, is_stale, is_repaired, returned_next, is_answering, unanswered, unanswered_in_a_row, is_flow_lost } = it; let _: (Lane, Option<lyncpin::machine::outbox::Outgoing>, VecDeque<lyncpin::machine::outbox::Outgoing>, u64, bool, bool, bool, VecDeque<lyncpin::machine::outbox::Outgoing>, bool, VecDeque<InFlight>, u8, bool) = (lane, returned, waiting, rested_ms, is_numbered, is_stale, is_repaired, returned_next, is_answering, unanswered, unanswered_in_a_row, is_flow_lost); }
    fn new(is_answering: bool) -> Outbox { Outbox::new(is_answering) }
    fn push(it: &mut Outbox, outgoing: lyncpin::machine::outbox::Outgoing) -> bool { Outbox::push(it, outgoing) }
    fn make_stale(it: &mut Outbox) { Outbox::make_stale(it) }
    fn pop(it: &mut Outbox) -> Option<lyncpin::machine::outbox::Outgoing> { Outbox::pop(it) }
    fn drop_events(it: &mut Outbox, is_gone: impl Fn(&lyncpin::machine::outbox::Outgoing) -> bool) { Outbox::drop_events(it, is_gone) }
    fn is_quiet(it: &Outbox) -> bool { Outbox::is_quiet(it) }
    fn is_at_rest(it: &Outbox) -> bool { Outbox::is_at_rest(it) }
    fn has_call_events(it: &Outbox) -> bool { Outbox::has_call_events(it) }
    fn room(it: &Outbox) -> usize { Outbox::room(it) }
    fn leave_unanswered(it: &mut Outbox, sent: InFlight) { Outbox::leave_unanswered(it, sent) }
    fn answered(it: &mut Outbox, cseq: u32) { Outbox::answered(it, cseq) }
    fn forget_arrived(it: &mut Outbox, now: Moment) -> bool { Outbox::forget_arrived(it, now) }
    fn is_in_doubt(it: &Outbox) -> bool { Outbox::is_in_doubt(it) }
    fn is_silent_now(it: &mut Outbox) -> bool { Outbox::is_silent_now(it) }
    fn take_back(it: &mut Outbox, cseq: u32) -> Option<lyncpin::machine::outbox::Outgoing> { Outbox::take_back(it, cseq) }
    fn is_outdated(it: &Outbox, sent: &InFlight) -> bool { Outbox::is_outdated(it, sent) }
    fn deadline(it: &Outbox) -> Option<Moment> { Outbox::deadline(it) }
    fn release(it: &mut Outbox) { Outbox::release(it) }
    fn traits<'de>(it: Outbox) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::outbox::Outgoing) { match it {
        lyncpin::machine::outbox::Outgoing::Event { xref, body } => { let _: (String, Box<EventBody>) = (xref, body); }
        lyncpin::machine::outbox::Outgoing::KeepAlive => {}
        lyncpin::machine::outbox::Outgoing::RepairRoute => {}
    } }
    fn call<'this>(it: &'this lyncpin::machine::outbox::Outgoing) -> Option<&'this str> { lyncpin::machine::outbox::Outgoing::call(it) }
    fn traits<'de>(it: lyncpin::machine::outbox::Outgoing) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::outbox::REST_TOTAL_MAX_MS }; } };
const _: () = { fn constant() { let _: u8 = const { lyncpin::machine::outbox::UNANSWERED_IN_A_ROW_MAX }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::outbox::UNANSWERED_MAX }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::outbox::WAITING_MAX }; } };
use lyncpin::machine::outside as _;
use lyncpin::machine::personal_phone as _;
const _: () = {
    fn fields(it: AnsweredElsewhere) { let AnsweredElsewhere { number, at_ms, within_ms } = it; let _: (String, u64, u64) = (number, at_ms, within_ms); }
    fn traits<'de>(it: AnsweredElsewhere) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::personal_phone::Choice) { let lyncpin::machine::personal_phone::Choice { line, device, partition, system } = it; let _: (String, String, Option<String>, Option<String>) = (line, device, partition, system); }
    fn of(appearance: &Appearance) -> lyncpin::machine::personal_phone::Choice { lyncpin::machine::personal_phone::Choice::of(appearance) }
    fn is(it: &lyncpin::machine::personal_phone::Choice, entry: AppearanceRef<'_>) -> bool { lyncpin::machine::personal_phone::Choice::is(it, entry) }
    fn traits<'de>(it: lyncpin::machine::personal_phone::Choice) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
const _: () = {
    fn fields(it: DismissedCall) { let DismissedCall { id, at_ms } = it; let _: (String, u64) = (id, at_ms); }
    fn traits<'de>(it: DismissedCall) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::personal_phone::MISSED_MAX }; } };
const _: () = {
    fn fields(it: MissedCall) { let MissedCall { id, number, at_ms, is_seen } = it; let _: (String, String, u64, bool) = (id, number, at_ms, is_seen); }
    fn traits<'de>(it: MissedCall) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PersonalPhone) { let PersonalPhone { chosen, missed, .. } = it; let _: (Option<lyncpin::machine::personal_phone::Choice>, Vec<MissedCall>) = (chosen, missed); }
    fn sign_in<'this>(it: &'this PersonalPhone, id: &str, now_ms: u64) -> Option<&'this PhoneSignIn> { PersonalPhone::sign_in(it, id, now_ms) }
    fn sign_ins<'this>(it: &'this PersonalPhone, now_ms: u64) -> impl Iterator<Item = &'this PhoneSignIn> { PersonalPhone::sign_ins(it, now_ms) }
    fn begin(it: &mut PersonalPhone, sign_in: PhoneSignIn) { PersonalPhone::begin(it, sign_in) }
    fn use_sign_in(it: &mut PersonalPhone, id: &str, now_ms: u64) { PersonalPhone::use_sign_in(it, id, now_ms) }
    fn end(it: &mut PersonalPhone, is_meant: impl Fn(&PhoneSignIn) -> bool) { PersonalPhone::end(it, is_meant) }
    fn add_missed(it: &mut PersonalPhone, call: MissedCall) { PersonalPhone::add_missed(it, call) }
    fn answer_elsewhere(it: &mut PersonalPhone, answered: AnsweredElsewhere) { PersonalPhone::answer_elsewhere(it, answered) }
    fn dismiss(it: &mut PersonalPhone, call: DismissedCall) { PersonalPhone::dismiss(it, call) }
    fn see_missed(it: &mut PersonalPhone) { PersonalPhone::see_missed(it) }
    fn traits<'de>(it: PersonalPhone) -> impl RecordBody + Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PhoneAccount) { match it {
        PhoneAccount::Domain(field0) => { let _: (String,) = (field0,); }
        PhoneAccount::Local { name, password } => { let _: (String, String) = (name, password); }
        PhoneAccount::Provider => {}
    } }
    fn traits<'de>(it: PhoneAccount) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PhoneSignIn) { let PhoneSignIn { id, account, .. } = it; let _: (String, PhoneAccount) = (id, account); }
    fn new(id: String, account: PhoneAccount, now_ms: u64) -> PhoneSignIn { PhoneSignIn::new(id, account, now_ms) }
    fn is_use_due(it: &PhoneSignIn, now_ms: u64) -> bool { PhoneSignIn::is_use_due(it, now_ms) }
    fn traits<'de>(it: PhoneSignIn) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::phone_book as _;
const _: () = {
    fn fields(it: Contact) { let Contact { person, sip, numbers, phones } = it; let _: (lyncpin::machine::user_list::Person, String, Vec<String>, Vec<String>) = (person, sip, numbers, phones); }
    fn traits<'de>(it: Contact) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + From<ListedUser> + Default + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: NamedPhone) { let NamedPhone { device, name, number } = it; let _: (String, String, String) = (device, name, number); }
    fn traits<'de>(it: NamedPhone) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn give(it: &NamesOfUsers, source: Source, user: &mut ListedUser) { NamesOfUsers::give(it, source, user) }
    fn traits(it: NamesOfUsers) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(contacts: impl IntoIterator<Item = Contact>) -> PhoneBook { PhoneBook::new(contacts) }
    fn len(it: &PhoneBook) -> usize { PhoneBook::len(it) }
    fn is_empty(it: &PhoneBook) -> bool { PhoneBook::is_empty(it) }
    fn heap_bytes(it: &PhoneBook) -> usize { PhoneBook::heap_bytes(it) }
    fn find(it: &PhoneBook, search: &str, max: usize) -> (Vec<Contact>, usize) { PhoneBook::find(it, search, max) }
    fn find_in_order<Place>(it: &PhoneBook, search: &str, max: usize, place: impl Fn(&Contact) -> Place) -> (Vec<Contact>, usize) where Place: Ord { PhoneBook::find_in_order::<Place>(it, search, max, place) }
    fn name_of<'this>(it: &'this PhoneBook, number_or_address: &str) -> Option<&'this str> { PhoneBook::name_of(it, number_or_address) }
    fn traits(it: PhoneBook) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(text: &str) -> Search { Search::new(text) }
    fn finds(it: &Search, text: &str) -> bool { Search::finds(it, text) }
    fn finds_name(it: &Search, name: &str) -> bool { Search::finds_name(it, name) }
    fn finds_beginnings(it: &Search, text: &str) -> bool { Search::finds_beginnings(it, text) }
    fn traits(it: Search) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn find_users<'p>(phones: impl IntoIterator<Item = (Option<&'p str>, &'p NamedPhone)>, user_list: &lyncpin::machine::directory::Directory) -> (NamesOfUsers, Vec<Contact>) { lyncpin::machine::phone_book::find_users(phones, user_list) } };
const _: () = { fn sort_key(text: &str) -> Option<String> { lyncpin::machine::phone_book::sort_key(text) } };
const _: () = { fn uri_of_number(plan: &lyncpin::machine::dial_plan::DialPlan, number: &str) -> Option<String> { lyncpin::machine::phone_book::uri_of_number(plan, number) } };
use lyncpin::machine::presence as _;
const _: () = {
    fn fields(it: CentreStatus) { let CentreStatus { id, text, is_in_queue, is_logged_in, is_on_phone, is_forwarding, changed_at } = it; let _: (String, String, bool, bool, bool, bool, String) = (id, text, is_in_queue, is_logged_in, is_on_phone, is_forwarding, changed_at); }
    fn traits<'de>(it: CentreStatus) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: EndpointStates) { let EndpointStates { call, is_present } = it; let _: (Option<LyncPresence>, bool) = (call, is_present); }
    fn traits(it: EndpointStates) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: LyncPresence) { let LyncPresence { availability, text, token } = it; let _: (u32, String, String) = (availability, text, token); }
    fn traits<'de>(it: LyncPresence) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::presence::Origin) { match it {
        lyncpin::machine::presence::Origin::Unknown => {}
        lyncpin::machine::presence::Origin::Choice => {}
        lyncpin::machine::presence::Origin::Automatic => {}
        lyncpin::machine::presence::Origin::OwnCall => {}
        lyncpin::machine::presence::Origin::NoClient => {}
    } }
    fn traits(it: lyncpin::machine::presence::Origin) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::presence::document as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::BATCH_TYPE }; } };
const _: () = {
    fn fields(it: lyncpin::machine::presence::document::Batch) { let lyncpin::machine::presence::document::Batch { watcher, actions } = it; let _: (String, Vec<BatchAction>) = (watcher, actions); }
    fn read(body: &[u8]) -> Result<lyncpin::machine::presence::document::Batch, DocumentError> { lyncpin::machine::presence::document::Batch::read(body) }
    fn write(it: &lyncpin::machine::presence::document::Batch) -> Vec<u8> { lyncpin::machine::presence::document::Batch::write(it) }
    fn traits(it: lyncpin::machine::presence::document::Batch) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: BatchAction) { let BatchAction { subscribes, people } = it; let _: (bool, Vec<String>) = (subscribes, people); }
    fn traits(it: BatchAction) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::CATEGORIES_TYPE }; } };
const _: () = { fn constant() { let _: [u32; 2] = const { lyncpin::machine::presence::document::CONTAINERS }; } };
const _: () = {
    fn fields(it: Categories) { let Categories { uri, all } = it; let _: (String, Vec<Category>) = (uri, all); }
    fn read(body: &[u8]) -> Result<Categories, DocumentError> { Categories::read(body) }
    fn write(it: &Categories) -> Vec<u8> { Categories::write(it) }
    fn traits(it: Categories) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Category) { let Category { name, instance, container, version, expire_type, published_at, state } = it; let _: (String, Option<u32>, Option<u32>, u32, Option<ExpireType>, String, Option<lyncpin::machine::presence::document::State>) = (name, instance, container, version, expire_type, published_at, state); }
    fn traits(it: Category) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::presence::document::DOCUMENT_BYTES_MAX }; } };
const _: () = {
    fn variants(it: DocumentError) { match it {
        DocumentError::Xml(field0) => { let _: (XmlError,) = (field0,); }
        DocumentError::Root { found, expected } => { let _: (String, &'static str) = (found, expected); }
        DocumentError::Attribute { element, attribute } => { let _: (&'static str, &'static str) = (element, attribute); }
        DocumentError::Parts => {}
        DocumentError::Type(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits(it: DocumentError) -> impl Clone + Eq + PartialEq + From<XmlError> + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ExpireType) { match it {
        ExpireType::Static => {}
        ExpireType::Endpoint => {}
        ExpireType::User => {}
        ExpireType::Time => {}
    } }
    fn traits(it: ExpireType) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::FAULT_TYPE }; } };
const _: () = {
    fn fields(it: lyncpin::machine::presence::document::Fault) { let lyncpin::machine::presence::document::Fault { code, versions } = it; let _: (String, Vec<WrongVersion>) = (code, versions); }
    fn read(body: &[u8]) -> Result<lyncpin::machine::presence::document::Fault, DocumentError> { lyncpin::machine::presence::document::Fault::read(body) }
    fn write(it: &lyncpin::machine::presence::document::Fault) -> Vec<u8> { lyncpin::machine::presence::document::Fault::write(it) }
    fn traits(it: lyncpin::machine::presence::document::Fault) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Notification) { let Notification { people, subscriptions } = it; let _: (Vec<Categories>, ResourceList) = (people, subscriptions); }
    fn read(message: &lyncpin::sip::Message) -> Result<Notification, DocumentError> { Notification::read(message) }
    fn traits(it: Notification) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::PRESENCE }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::PUBLISH_TYPE }; } };
const _: () = {
    fn fields<'a>(it: Part<'a>) { let Part { content_type, id, body } = it; let _: (&'a str, &'a str, &'a [u8]) = (content_type, id, body); }
    fn traits<'a>(it: Part<'a>) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Publication) { let Publication { category, instance, container, version, expire_type, expires_s, state } = it; let _: (String, u32, u32, u32, ExpireType, Option<u32>, Option<lyncpin::machine::presence::document::State>) = (category, instance, container, version, expire_type, expires_s, state); }
    fn traits(it: Publication) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Publish) { let Publish { uri, all } = it; let _: (String, Vec<Publication>) = (uri, all); }
    fn read(body: &[u8]) -> Result<Publish, DocumentError> { Publish::read(body) }
    fn write(it: &Publish) -> Vec<u8> { Publish::write(it) }
    fn traits(it: Publish) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::RELATED_TYPE }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::RLMI_TYPE }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::ROAMING_SELF }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::ROAMING_SELF_TYPE }; } };
const _: () = {
    fn fields(it: ResourceList) { let ResourceList { watcher, people } = it; let _: (String, Vec<(String, SubscriptionResult)>) = (watcher, people); }
    fn read(body: &[u8]) -> Result<ResourceList, DocumentError> { ResourceList::read(body) }
    fn write(it: &ResourceList) -> Vec<u8> { ResourceList::write(it) }
    fn traits(it: ResourceList) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: RoamingData) { let RoamingData { categories, members } = it; let _: (Categories, Vec<(u32, &'static str)>) = (categories, members); }
    fn read(body: &[u8]) -> Result<RoamingData, DocumentError> { RoamingData::read(body) }
    fn write(it: &RoamingData) -> Vec<u8> { RoamingData::write(it) }
    fn traits(it: RoamingData) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::presence::document::State) { let lyncpin::machine::presence::document::State { kind, presence } = it; let _: (StateKind, LyncPresence) = (kind, presence); }
    fn read(element: Element<'_, '_>) -> lyncpin::machine::presence::document::State { lyncpin::machine::presence::document::State::read(element) }
    fn write(it: &lyncpin::machine::presence::document::State, writer: &mut Writer) { lyncpin::machine::presence::document::State::write(it, writer) }
    fn traits(it: lyncpin::machine::presence::document::State) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: StateKind) { match it {
        StateKind::User => {}
        StateKind::Machine => {}
        StateKind::Phone => {}
        StateKind::Calendar => {}
        StateKind::Aggregate => {}
        StateKind::Other(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits(it: StateKind) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SubscriptionResult) { match it {
        SubscriptionResult::Active => {}
        SubscriptionResult::Resubscribe { pool } => { let _: (Option<String>,) = (pool,); }
        SubscriptionResult::Terminated { reason } => { let _: (String,) = (reason,); }
    } }
    fn traits(it: SubscriptionResult) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u32 = const { lyncpin::machine::presence::document::USER_STATE }; } };
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::document::WRONG_VERSION }; } };
const _: () = {
    fn fields(it: WrongVersion) { let WrongVersion { index, sent, current } = it; let _: (u32, u32, u32) = (index, sent, current); }
    fn traits(it: WrongVersion) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn class_of(availability: u32) -> u32 { lyncpin::machine::presence::document::class_of(availability) } };
const _: () = { fn parts<'a>(content_type: &str, body: &'a [u8]) -> Result<Vec<Part<'a>>, DocumentError> { lyncpin::machine::presence::document::parts(content_type, body) } };
const _: () = { fn related(headers: &mut Headers, documents: &[(&str, String, Vec<u8>)]) -> Vec<u8> { lyncpin::machine::presence::document::related(headers, documents) } };
const _: () = { fn roaming_list(types: &[&str]) -> Vec<u8> { lyncpin::machine::presence::document::roaming_list(types) } };
const _: () = { fn roaming_list_types(body: &[u8]) -> Result<Vec<String>, DocumentError> { lyncpin::machine::presence::document::roaming_list_types(body) } };
use lyncpin::machine::presence::pool as _;
const _: () = {
    fn fields(it: lyncpin::machine::presence::pool::Choice) { let lyncpin::machine::presence::pool::Choice { container, presence, published_at } = it; let _: (u32, LyncPresence, String) = (container, presence, published_at); }
    fn traits<'de>(it: lyncpin::machine::presence::pool::Choice) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::presence::pool::Effect) { match it {
        lyncpin::machine::presence::pool::Effect::Connect { turn } => { let _: (usize,) = (turn,); }
        lyncpin::machine::presence::pool::Effect::Disconnect => {}
        lyncpin::machine::presence::pool::Effect::Send(field0) => { let _: (lyncpin::sip::Message,) = (field0,); }
        lyncpin::machine::presence::pool::Effect::KeepAlive => {}
        lyncpin::machine::presence::pool::Effect::Report(field0) => { let _: (PoolEvent,) = (field0,); }
    } }
    fn traits(it: lyncpin::machine::presence::pool::Effect) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::presence::pool::Input) { match it {
        lyncpin::machine::presence::pool::Input::Request(field0) => { let _: (PoolRequest,) = (field0,); }
        lyncpin::machine::presence::pool::Input::Connected { local, token } => { let _: (String, String) = (local, token); }
        lyncpin::machine::presence::pool::Input::Lost { why } => { let _: (String,) = (why,); }
        lyncpin::machine::presence::pool::Input::Received(field0) => { let _: (Box<lyncpin::sip::Message>,) = (field0,); }
        lyncpin::machine::presence::pool::Input::Tick => {}
    } }
    fn traits(it: lyncpin::machine::presence::pool::Input) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(settings: lyncpin::machine::presence::pool::Settings) -> Pool { Pool::new(settings) }
    fn deadline(it: &Pool) -> Option<Moment> { Pool::deadline(it) }
    fn step(it: &mut Pool, input: lyncpin::machine::presence::pool::Input, now: Moment) -> Vec<lyncpin::machine::presence::pool::Effect> { Pool::step(it, input, now) }
    fn traits(it: Pool) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::presence::pool::Settings) { let lyncpin::machine::presence::pool::Settings { name, host, is_secure, watcher, product } = it; let _: (String, String, bool, Option<String>, String) = (name, host, is_secure, watcher, product); }
    fn traits(it: lyncpin::machine::presence::pool::Settings) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::presence::rules as _;
const _: () = { fn constant() { let _: &'static str = const { lyncpin::machine::presence::rules::CALL_TOKEN }; } };
const _: () = {
    fn fields(it: lyncpin::machine::presence::rules::Person) { let lyncpin::machine::presence::rules::Person { address, user, kind, state } = it; let _: (String, String, UserType, UserState) = (address, user, kind, state); }
    fn traits(it: lyncpin::machine::presence::rules::Person) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::presence::rules::RULES_BYTES_MAX }; } };
const _: () = {
    fn built_in() -> lyncpin::machine::presence::rules::Rules { lyncpin::machine::presence::rules::Rules::built_in() }
    fn apply_to(it: &lyncpin::machine::presence::rules::Rules, person: &lyncpin::machine::presence::rules::Person) -> bool { lyncpin::machine::presence::rules::Rules::apply_to(it, person) }
    fn may_publish_for(it: &lyncpin::machine::presence::rules::Rules, person: &lyncpin::machine::presence::rules::Person) -> bool { lyncpin::machine::presence::rules::Rules::may_publish_for(it, person) }
    fn to_lync(it: &lyncpin::machine::presence::rules::Rules, person: &lyncpin::machine::presence::rules::Person, status: &CentreStatus) -> Option<LyncPresence> { lyncpin::machine::presence::rules::Rules::to_lync(it, person, status) }
    fn to_centre<'this>(it: &'this lyncpin::machine::presence::rules::Rules, person: &lyncpin::machine::presence::rules::Person, presence: &LyncPresence) -> Option<&'this str> { lyncpin::machine::presence::rules::Rules::to_centre(it, person, presence) }
    fn statuses<'this>(it: &'this lyncpin::machine::presence::rules::Rules) -> impl Iterator<Item = &'this str> { lyncpin::machine::presence::rules::Rules::statuses(it) }
    fn traits(it: lyncpin::machine::presence::rules::Rules) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: UserState) { match it {
        UserState::LoggedOut => {}
        UserState::LoggedInToRcc => {}
        UserState::LoggedInToClient => {}
    } }
    fn traits(it: UserState) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: UserType) { match it {
        UserType::EnterpriseVoice => {}
        UserType::Rcc => {}
        UserType::ImOnly => {}
    } }
    fn traits<'de>(it: UserType) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn read(text: &str) -> Result<(lyncpin::machine::presence::rules::Rules, Vec<Problem>), Vec<Problem>> { lyncpin::machine::presence::rules::read(text) } };
use lyncpin::machine::presence::sync as _;
const _: () = {
    fn fields<'c>(it: lyncpin::machine::presence::sync::Context<'c>) { let lyncpin::machine::presence::sync::Context { rules, person, now } = it; let _: (&'c lyncpin::machine::presence::rules::Rules, &'c lyncpin::machine::presence::rules::Person, Moment) = (rules, person, now); }
    fn traits<'c>(it: lyncpin::machine::presence::sync::Context<'c>) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::presence::sync::Effect) { match it {
        lyncpin::machine::presence::sync::Effect::Publish(field0) => { let _: (LyncPresence,) = (field0,); }
        lyncpin::machine::presence::sync::Effect::SetStatus(field0) => { let _: (String,) = (field0,); }
        lyncpin::machine::presence::sync::Effect::NeverSet(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits(it: lyncpin::machine::presence::sync::Effect) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::presence::sync::Input) { match it {
        lyncpin::machine::presence::sync::Input::Centre(field0) => { let _: (CentreStatus,) = (field0,); }
        lyncpin::machine::presence::sync::Input::Lync { presence, is_own } => { let _: (LyncPresence, bool) = (presence, is_own); }
        lyncpin::machine::presence::sync::Input::LyncBecause { presence, is_own, origin } => { let _: (LyncPresence, bool, lyncpin::machine::presence::Origin) = (presence, is_own, origin); }
        lyncpin::machine::presence::sync::Input::Published(field0) => { let _: (LyncPresence,) = (field0,); }
        lyncpin::machine::presence::sync::Input::NotPublished => {}
        lyncpin::machine::presence::sync::Input::NotSet { status } => { let _: (String,) = (status,); }
        lyncpin::machine::presence::sync::Input::Resume => {}
        lyncpin::machine::presence::sync::Input::RulesChanged => {}
        lyncpin::machine::presence::sync::Input::Tick => {}
    } }
    fn traits(it: lyncpin::machine::presence::sync::Input) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn shown<'this>(it: &'this lyncpin::machine::presence::sync::Sync) -> Option<&'this LyncPresence> { lyncpin::machine::presence::sync::Sync::shown(it) }
    fn is_behind(it: &lyncpin::machine::presence::sync::Sync) -> bool { lyncpin::machine::presence::sync::Sync::is_behind(it) }
    fn deadline(it: &lyncpin::machine::presence::sync::Sync) -> Option<Moment> { lyncpin::machine::presence::sync::Sync::deadline(it) }
    fn step(it: &mut lyncpin::machine::presence::sync::Sync, input: lyncpin::machine::presence::sync::Input, context: &lyncpin::machine::presence::sync::Context<'_>) -> Vec<lyncpin::machine::presence::sync::Effect> { lyncpin::machine::presence::sync::Sync::step(it, input, context) }
    fn traits<'de>(it: lyncpin::machine::presence::sync::Sync) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::profile as _;
const _: () = {
    fn variants(it: lyncpin::machine::profile::Profile) { match it {
        lyncpin::machine::profile::Profile::Lcs2005 => {}
        lyncpin::machine::profile::Profile::Ocs2007 => {}
        lyncpin::machine::profile::Profile::Ocs2007R2 => {}
        lyncpin::machine::profile::Profile::Lync2010 => {}
        lyncpin::machine::profile::Profile::Lync2013 => {}
        lyncpin::machine::profile::Profile::Sfb2015 => {}
        lyncpin::machine::profile::Profile::Generic => {}
    } }
    fn ALL() { let _: [lyncpin::machine::profile::Profile; 7] = const { lyncpin::machine::profile::Profile::ALL }; }
    fn of_user_agent(text: &str) -> lyncpin::machine::profile::Profile { lyncpin::machine::profile::Profile::of_user_agent(text) }
    fn answers_events(it: lyncpin::machine::profile::Profile) -> bool { lyncpin::machine::profile::Profile::answers_events(it) }
    fn name(it: lyncpin::machine::profile::Profile) -> &'static str { lyncpin::machine::profile::Profile::name(it) }
    fn product(it: lyncpin::machine::profile::Profile) -> &'static str { lyncpin::machine::profile::Profile::product(it) }
    fn traits<'de>(it: lyncpin::machine::profile::Profile) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Switches) { let Switches { extra_clear_after_transfer, service_initiated, catch_up_events, grace_s } = it; let _: (bool, bool, bool, Option<u32>) = (extra_clear_after_transfer, service_initiated, catch_up_events, grace_s); }
    fn traits<'de>(it: Switches) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::reconcile as _;
const _: () = { fn reconcile(local_device: &str, view: &lyncpin::machine::call::Calls, actual: &lyncpin::machine::call::Calls) -> Vec<EventBody> { lyncpin::machine::reconcile::reconcile(local_device, view, actual) } };
use lyncpin::machine::recovery as _;
const _: () = {
    fn new(window: usize, guard_ms: u64) -> Recovery { Recovery::new(window, guard_ms) }
    fn wait(it: &mut Recovery, session: SessionId, has_calls: bool) { Recovery::wait(it, session, has_calls) }
    fn has_calls(it: &mut Recovery, session: &SessionId, has_calls: bool) { Recovery::has_calls(it, session, has_calls) }
    fn admit(it: &mut Recovery, now: Moment) -> Option<SessionId> { Recovery::admit(it, now) }
    fn recovered(it: &mut Recovery, session: &SessionId) { Recovery::recovered(it, session) }
    fn leave(it: &mut Recovery, session: &SessionId) { Recovery::leave(it, session) }
    fn expire(it: &mut Recovery, now: Moment) -> Vec<SessionId> { Recovery::expire(it, now) }
    fn deadline(it: &Recovery) -> Option<Moment> { Recovery::deadline(it) }
    fn clear(it: &mut Recovery) { Recovery::clear(it) }
    fn waiting(it: &Recovery) -> usize { Recovery::waiting(it) }
    fn recovering(it: &Recovery) -> usize { Recovery::recovering(it) }
    fn traits(it: Recovery) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::refusal as _;
const _: () = {
    fn variants(it: lyncpin::machine::refusal::Refusal) { match it {
        lyncpin::machine::refusal::Refusal::NoClientLicense => {}
        lyncpin::machine::refusal::Refusal::StationInUseByAnotherUser => {}
        lyncpin::machine::refusal::Refusal::LineUnknown => {}
        lyncpin::machine::refusal::Refusal::LineNotAllowed => {}
        lyncpin::machine::refusal::Refusal::UserUnknown => {}
        lyncpin::machine::refusal::Refusal::UserAmbiguous => {}
        lyncpin::machine::refusal::Refusal::SystemUnknown => {}
    } }
    fn other_path(it: lyncpin::directory::Refusal) -> lyncpin::machine::refusal::Refusal { it }
    fn ALL() { let _: [lyncpin::machine::refusal::Refusal; 7] = const { lyncpin::machine::refusal::Refusal::ALL }; }
    fn name(it: lyncpin::machine::refusal::Refusal) -> &'static str { lyncpin::machine::refusal::Refusal::name(it) }
    fn remedy(it: lyncpin::machine::refusal::Refusal) -> &'static str { lyncpin::machine::refusal::Refusal::remedy(it) }
    fn status(it: lyncpin::machine::refusal::Refusal) -> u16 { lyncpin::machine::refusal::Refusal::status(it) }
    fn traits<'de>(it: lyncpin::machine::refusal::Refusal) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: TryLater) { match it {
        TryLater::NoQuorum => {}
        TryLater::NotCommitted => {}
        TryLater::Overloaded => {}
        TryLater::NoConnections => {}
        TryLater::NoMoreUsers => {}
        TryLater::OwnerAway => {}
        TryLater::SessionAway => {}
        TryLater::QueueFull => {}
        TryLater::TooManyOpen => {}
    } }
    fn ALL() { let _: [TryLater; 9] = const { TryLater::ALL }; }
    fn status(it: TryLater) -> (u16, Option<u32>) { TryLater::status(it) }
    fn response(it: TryLater, rules: &lyncpin::machine::rules::Rules, open: &OpenRequest) -> lyncpin::sip::Message { TryLater::response(it, rules, open) }
    fn traits(it: TryLater) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::routing as _;
const _: () = {
    fn fields(it: lyncpin::machine::routing::Accepted) { let lyncpin::machine::routing::Accepted { flow, first } = it; let _: (lyncpin::machine::input::FlowId, Vec<lyncpin::machine::effect::Effect>) = (flow, first); }
    fn traits(it: lyncpin::machine::routing::Accepted) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants<H>(it: lyncpin::machine::routing::Effect<H>) { match it {
        lyncpin::machine::routing::Effect::Deliver { session, to, sequence, flow, message } => { let _: (SessionId, H, Sequence, lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = (session, to, sequence, flow, message); }
        lyncpin::machine::routing::Effect::Start { session } => { let _: (SessionId,) = (session,); }
        lyncpin::machine::routing::Effect::Relay { session, sequence, node, flow, text } => { let _: (SessionId, Sequence, u64, lyncpin::machine::input::FlowId, Bytes) = (session, sequence, node, flow, text); }
        lyncpin::machine::routing::Effect::Repeated => {}
        lyncpin::machine::routing::Effect::Confirm { session } => { let _: (SessionId,) = (session,); }
        lyncpin::machine::routing::Effect::OutOfDialog { flow, message } => { let _: (lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = (flow, message); }
        lyncpin::machine::routing::Effect::Refuse { flow, message, why } => { let _: (lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>, NotRouted) = (flow, message, why); }
    } }
    fn traits<H>(it: lyncpin::machine::routing::Effect<H>) -> impl Eq where H: Eq { it }
    fn traits_2<H>(it: lyncpin::machine::routing::Effect<H>) -> impl PartialEq where H: PartialEq { it }
    fn traits_3<H>(it: lyncpin::machine::routing::Effect<H>) -> impl Debug where H: Debug { it }
    fn traits_4<H>(it: lyncpin::machine::routing::Effect<H>) -> impl Send where H: Send { it }
    fn traits_5<H>(it: lyncpin::machine::routing::Effect<H>) -> impl Sync where H: Sync { it }
    fn traits_6<H>(it: lyncpin::machine::routing::Effect<H>) -> impl Unpin where H: Unpin { it }
    fn traits_7<H>(it: lyncpin::machine::routing::Effect<H>) -> impl RefUnwindSafe where H: RefUnwindSafe { it }
    fn traits_8<H>(it: lyncpin::machine::routing::Effect<H>) -> impl UnwindSafe where H: UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::routing::Input) { match it {
        lyncpin::machine::routing::Input::Received { sequence, flow, message } => { let _: (Sequence, lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = (sequence, flow, message); }
        lyncpin::machine::routing::Input::Delivered => {}
        lyncpin::machine::routing::Input::Undelivered { message } => { let _: (Box<lyncpin::sip::Message>,) = (message,); }
        lyncpin::machine::routing::Input::Relayed { sequence, node, is_taken } => { let _: (Sequence, u64, bool) = (sequence, node, is_taken); }
        lyncpin::machine::routing::Input::Confirmed { is_current } => { let _: (bool,) = (is_current,); }
        lyncpin::machine::routing::Input::Moved => {}
    } }
    fn traits(it: lyncpin::machine::routing::Input) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants<H>(it: Location<H>) { match it {
        Location::SigningIn => {}
        Location::Starting => {}
        Location::Here(field0) => { let _: (H,) = (field0,); }
        Location::SwitchingOver => {}
        Location::Remote { node } => { let _: (u64,) = (node,); }
        Location::Ended { has_ended } => { let _: (bool,) = (has_ended,); }
    } }
    fn traits<H>(it: Location<H>) -> impl Clone where H: Clone { it }
    fn traits_2<H>(it: Location<H>) -> impl Eq where H: Eq { it }
    fn traits_3<H>(it: Location<H>) -> impl PartialEq where H: PartialEq { it }
    fn traits_4<H>(it: Location<H>) -> impl Debug where H: Debug { it }
    fn traits_5<H>(it: Location<H>) -> impl Send where H: Send { it }
    fn traits_6<H>(it: Location<H>) -> impl Sync where H: Sync { it }
    fn traits_7<H>(it: Location<H>) -> impl Unpin where H: Unpin { it }
    fn traits_8<H>(it: Location<H>) -> impl RefUnwindSafe where H: RefUnwindSafe { it }
    fn traits_9<H>(it: Location<H>) -> impl UnwindSafe where H: UnwindSafe { it }
};
const _: () = {
    fn variants(it: NotRouted) { match it {
        NotRouted::Later(field0) => { let _: (TryLater,) = (field0,); }
        NotRouted::NoDialog { has_ended } => { let _: (bool,) = (has_ended,); }
    } }
    fn traits(it: NotRouted) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Owner) { match it {
        Owner::ThisNode => {}
        Owner::Node(field0) => { let _: (u64,) = (field0,); }
        Owner::Unowned { has_ended } => { let _: (bool,) = (has_ended,); }
    } }
    fn traits(it: Owner) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::routing::QUEUED_MAX }; } };
const _: () = {
    fn fields<H>(it: Router<H>) { let Router { sign_ins, .. } = it; let _: (SignIns,) = (sign_ins,); }
    fn direct<'this, H>(it: &'this Router<H>, message: &lyncpin::sip::Message) -> Option<&'this H> where H: Clone { <Router<H>>::direct(it, message) }
    fn receive<H>(it: &mut Router<H>, view: &dyn lyncpin::machine::routing::View, sequence: Sequence, flow: lyncpin::machine::input::FlowId, message: Box<lyncpin::sip::Message>) -> Vec<lyncpin::machine::routing::Effect<H>> where H: Clone { <Router<H>>::receive(it, view, sequence, flow, message) }
    fn step<H>(it: &mut Router<H>, view: &dyn lyncpin::machine::routing::View, session: &SessionId, input: lyncpin::machine::routing::Input) -> Vec<lyncpin::machine::routing::Effect<H>> where H: Clone { <Router<H>>::step(it, view, session, input) }
    fn tick<H>(it: &mut Router<H>, view: &dyn lyncpin::machine::routing::View) -> Vec<lyncpin::machine::routing::Effect<H>> where H: Clone { <Router<H>>::tick(it, view) }
    fn moved_all<H>(it: &mut Router<H>, view: &dyn lyncpin::machine::routing::View) -> Vec<lyncpin::machine::routing::Effect<H>> where H: Clone { <Router<H>>::moved_all(it, view) }
    fn is_idle<H>(it: &Router<H>) -> bool where H: Clone { <Router<H>>::is_idle(it) }
    fn has_queued<H>(it: &Router<H>) -> bool where H: Clone { <Router<H>>::has_queued(it) }
    fn location<H>(it: &Router<H>, view: &dyn lyncpin::machine::routing::View, session: &SessionId) -> Location<H> where H: Clone { <Router<H>>::location(it, view, session) }
    fn may_answer<H>(it: &mut Router<H>, now: Moment, flow: lyncpin::machine::input::FlowId, response: &lyncpin::sip::Message) -> bool where H: Clone { <Router<H>>::may_answer(it, now, flow, response) }
    fn has_relayed<H>(it: &Router<H>) -> bool where H: Clone { <Router<H>>::has_relayed(it) }
    fn session_of<H>(it: &Router<H>, message: &lyncpin::sip::Message) -> Option<SessionId> where H: Clone { <Router<H>>::session_of(it, message) }
    fn started<H>(it: &mut Router<H>, session: &SessionId, argument2: (&str, &str), actor: H) -> Option<lyncpin::machine::input::FlowId> where H: Clone { <Router<H>>::started(it, session, argument2, actor) }
    fn stopped<H>(it: &mut Router<H>, session: &SessionId, argument2: (&str, &str)) where H: Clone { <Router<H>>::stopped(it, session, argument2) }
    fn keep_flow<H>(it: &mut Router<H>, session: &SessionId, flow: lyncpin::machine::input::FlowId) where H: Clone { <Router<H>>::keep_flow(it, session, flow) }
    fn forget_flow<H>(it: &mut Router<H>, session: &SessionId) where H: Clone { <Router<H>>::forget_flow(it, session) }
    fn switches_over<H>(it: &mut Router<H>, session: &SessionId, is_under_way: bool) where H: Clone { <Router<H>>::switches_over(it, session, is_under_way) }
    fn is_switching_over<H>(it: &Router<H>, session: &SessionId) -> bool where H: Clone { <Router<H>>::is_switching_over(it, session) }
    fn remove<H>(it: &mut Router<H>, session: &SessionId) where H: Clone { <Router<H>>::remove(it, session) }
    fn running<'this, H>(it: &'this Router<H>) -> &'this HashMap<SessionId, H> where H: Clone { <Router<H>>::running(it) }
    fn traits<H>(it: Router<H>) -> impl Default { it }
    fn traits_2<H>(it: Router<H>) -> impl Debug where H: Debug { it }
    fn traits_3<H>(it: Router<H>) -> impl Send where H: Send { it }
    fn traits_4<H>(it: Router<H>) -> impl Sync where H: Sync { it }
    fn traits_5<H>(it: Router<H>) -> impl Unpin where H: Unpin { it }
    fn traits_6<H>(it: Router<H>) -> impl RefUnwindSafe where H: RefUnwindSafe { it }
    fn traits_7<H>(it: Router<H>) -> impl UnwindSafe where H: UnwindSafe { it }
};
const _: () = {
    fn fields(it: Sequence) { let Sequence(field0) = it; let _: (u64,) = (field0,); }
    fn traits(it: Sequence) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: SignInResult) { match it {
        SignInResult::Accepted(field0) => { let _: (lyncpin::machine::routing::Accepted,) = (field0,); }
        SignInResult::Cancelled(field0) => { let _: (lyncpin::machine::input::FlowId,) = (field0,); }
    } }
    fn traits(it: SignInResult) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn begin(it: &mut SignIns, session: SessionId, invite: Option<u64>) { SignIns::begin(it, session, invite) }
    fn is_committing(it: &SignIns, session: &SessionId) -> bool { SignIns::is_committing(it, session) }
    fn committed(it: &mut SignIns, session: &SessionId, accepted: lyncpin::machine::routing::Accepted) { SignIns::committed(it, session, accepted) }
    fn result(it: &mut SignIns, session: &SessionId) -> Option<SignInResult> { SignIns::result(it, session) }
    fn remove(it: &mut SignIns, session: &SessionId) { SignIns::remove(it, session) }
    fn cancel(it: &mut SignIns, invite: u64) -> Option<SessionId> { SignIns::cancel(it, invite) }
    fn traits(it: SignIns) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn as_object<This>(it: &This) -> &dyn lyncpin::machine::routing::View where This: lyncpin::machine::routing::View { it }
    fn now<This>(it: &This) -> Moment where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::now(it) }
    fn may_act<This>(it: &This) -> bool where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::may_act(it) }
    fn has_peers<This>(it: &This) -> bool where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::has_peers(it) }
    fn owner<This>(it: &This, session: &SessionId) -> Owner where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::owner(it, session) }
    fn is_running<This>(it: &This, node: u64) -> bool where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::is_running(it, node) }
    fn is_open<This>(it: &This, flow: lyncpin::machine::input::FlowId) -> bool where This: lyncpin::machine::routing::View { <This as lyncpin::machine::routing::View>::is_open(it, flow) }
    struct Least<Own>(Own);
    impl<Own> lyncpin::machine::routing::View for Least<Own> {
        fn now(self: &Self) -> Moment { any() }
        fn may_act(self: &Self) -> bool { any() }
        fn has_peers(self: &Self) -> bool { any() }
        fn owner(self: &Self, _: &SessionId) -> Owner { any() }
        fn is_running(self: &Self, _: u64) -> bool { any() }
        fn is_open(self: &Self, _: lyncpin::machine::input::FlowId) -> bool { any() }
    }
};
const _: () = { fn is_out_of_dialog(request: &lyncpin::sip::Message) -> bool { lyncpin::machine::routing::is_out_of_dialog(request) } };
use lyncpin::machine::rules as _;
const _: () = { fn constant() { let _: u32 = const { lyncpin::machine::rules::IDLE_EXPIRES_S }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::INFO_TIMEOUT_MS }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::OUT_OF_SERVICE_AFTER_MS }; } };
const _: () = {
    fn fields(it: lyncpin::machine::rules::Rules) { let lyncpin::machine::rules::Rules { contact, sent_by, via_transport, product, session_expires_s, min_se_s, session_grace_s, idle_expires_s, keepalive_s, event_wait_ms, request_timeout_ms, info_timeout_ms, open_max, out_of_service_after_ms, status_grace_ms, cseq_tolerant, phone_context, features, switches, directory, dial_plan, systems, partitioned_systems } = it; let _: (String, String, &'static str, String, u32, u32, u32, u32, u32, u64, u64, u64, usize, u64, u64, bool, String, Arc<Features>, Vec<(String, Switches)>, Arc<lyncpin::machine::directory::Directory>, Arc<lyncpin::machine::dial_plan::DialPlan>, BTreeMap<String, String>, BTreeSet<Option<String>>) = (contact, sent_by, via_transport, product, session_expires_s, min_se_s, session_grace_s, idle_expires_s, keepalive_s, event_wait_ms, request_timeout_ms, info_timeout_ms, open_max, out_of_service_after_ms, status_grace_ms, cseq_tolerant, phone_context, features, switches, directory, dial_plan, systems, partitioned_systems); }
    fn numbers<'r>(it: &'r lyncpin::machine::rules::Rules, link: &'r str) -> Numbers<'r> { lyncpin::machine::rules::Rules::numbers(it, link) }
    fn device_id(it: &lyncpin::machine::rules::Rules, appearance: &Appearance) -> String { lyncpin::machine::rules::Rules::device_id(it, appearance) }
    fn switches(it: &lyncpin::machine::rules::Rules, user_agent: &str) -> Switches { lyncpin::machine::rules::Rules::switches(it, user_agent) }
    fn traits(it: lyncpin::machine::rules::Rules) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::STATUS_GRACE_MS }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::T1_MS }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::T2_MS }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin::machine::rules::TIMER_F_MS }; } };
use lyncpin::machine::selection as _;
const _: () = {
    fn fields(it: LinkCountRefused) { let LinkCountRefused { count } = it; let _: (usize,) = (count,); }
    fn traits(it: LinkCountRefused) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(count: usize) -> Result<Selection, LinkCountRefused> { Selection::new(count) }
    fn pick(it: &mut Selection, up: &[bool]) -> Option<usize> { Selection::pick(it, up) }
    fn traits(it: Selection) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::service_request as _;
use lyncpin::machine::session as _;
const _: () = {
    fn fields(it: lyncpin::machine::session::Asked) { let lyncpin::machine::session::Asked { ask, open, namespace, service, answer_by, is_unsettled, found, missed_at } = it; let _: (ServiceId, OpenRequest, String, lyncpin::csta::Service, Moment, bool, Option<ConnectionId>, Option<Moment>) = (ask, open, namespace, service, answer_by, is_unsettled, found, missed_at); }
    fn traits<'de>(it: lyncpin::machine::session::Asked) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + AsRef<OpenRequest> + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::session::Batch) { let lyncpin::machine::session::Batch { effects, .. } = it; let _: (Vec<lyncpin::machine::effect::Effect>,) = (effects,); }
    fn accepts(input: &lyncpin::machine::input::Input) -> bool { lyncpin::machine::session::Batch::accepts(input) }
    fn step(it: &mut lyncpin::machine::session::Batch, session: &mut Session, cx: lyncpin::machine::session::Context<'_>, input: lyncpin::machine::input::Input, commit_ms: u64) { lyncpin::machine::session::Batch::step(it, session, cx, input, commit_ms) }
    fn is_closed(it: &lyncpin::machine::session::Batch) -> bool { lyncpin::machine::session::Batch::is_closed(it) }
    fn due(it: &lyncpin::machine::session::Batch) -> Option<Moment> { lyncpin::machine::session::Batch::due(it) }
    fn for_each_state(it: &mut lyncpin::machine::session::Batch, session: &mut Session, visit: impl FnMut(&Session)) { lyncpin::machine::session::Batch::for_each_state(it, session, visit) }
    fn traits(it: lyncpin::machine::session::Batch) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'a>(it: lyncpin::machine::session::Context<'a>) { let lyncpin::machine::session::Context { rules, now } = it; let _: (&'a lyncpin::machine::rules::Rules, Moment) = (rules, now); }
    fn traits<'a>(it: lyncpin::machine::session::Context<'a>) -> impl Clone + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::session::MONITORS_MAX }; } };
const _: () = {
    fn fields(it: Monitor) { let Monitor { xref, namespace } = it; let _: (String, String) = (xref, namespace); }
    fn traits<'de>(it: Monitor) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn update(it: &mut OpenQuestions, session: &Session, request: Option<(lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>)>) { OpenQuestions::update(it, session, request) }
    fn take(it: &mut OpenQuestions) -> impl Iterator<Item = (lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>)> + use<> { OpenQuestions::take(it) }
    fn traits(it: OpenQuestions) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn traits(it: lyncpin::machine::session::Pbx) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it } };
const _: () = {
    fn fields(it: Session) { let Session { id, appearance, line, profile, link, dialog, began, monitors, calls, calls_began, reported_calls, pbx_call_ids, asked, waiting, answered, outbox, unconfirmed, keepalive_at, is_out_of_service, is_do_not_disturb, pbx, .. } = it; let _: (SessionId, Appearance, String, lyncpin::machine::profile::Profile, String, Dialog, Moment, Vec<Monitor>, lyncpin::machine::call::Calls, BTreeMap<String, Moment>, lyncpin::machine::call::Calls, BTreeMap<String, String>, Vec<lyncpin::machine::session::Asked>, Vec<Waiting>, AnsweredRing, Outbox, Option<Box<Unconfirmed>>, Option<Moment>, bool, bool, lyncpin::machine::session::Pbx) = (id, appearance, line, profile, link, dialog, began, monitors, calls, calls_began, reported_calls, pbx_call_ids, asked, waiting, answered, outbox, unconfirmed, keepalive_at, is_out_of_service, is_do_not_disturb, pbx); }
    fn hops_of_answer(it: &Session, rules: &lyncpin::machine::rules::Rules, answer: &lyncpin::sip::Message) -> Vec<NextHop> { Session::hops_of_answer(it, rules, answer) }
    fn is_to_be_recorded(it: &Session) -> bool { Session::is_to_be_recorded(it) }
    fn is_to_be_confirmed(it: &Session) -> bool { Session::is_to_be_confirmed(it) }
    fn needs_lease_only(it: &Session) -> bool { Session::needs_lease_only(it) }
    fn is_offered(it: &mut Session, features: Option<Arc<Features>>) { Session::is_offered(it, features) }
    fn awaits_its_turn(it: &mut Session, cx: lyncpin::machine::session::Context<'_>) { Session::awaits_its_turn(it, cx) }
    fn has_unanswered(it: &Session) -> bool { Session::has_unanswered(it) }
    fn is_in_series(it: &Session) -> bool { Session::is_in_series(it) }
    fn is_event_overdue(it: &Session, now: Moment) -> bool { Session::is_event_overdue(it, now) }
    fn is_held_back(it: &Session) -> bool { Session::is_held_back(it) }
    fn begin_as_recorded(it: &mut Session) { Session::begin_as_recorded(it) }
    fn move_to(it: &mut Session, link: String) { Session::move_to(it, link) }
    fn step(it: &mut Session, cx: lyncpin::machine::session::Context<'_>, input: lyncpin::machine::input::Input) -> Vec<lyncpin::machine::effect::Effect> { Session::step(it, cx, input) }
    fn deadline(it: &Session) -> Moment { Session::deadline(it) }
    fn resume(it: &mut Session, cx: lyncpin::machine::session::Context<'_>) -> Vec<lyncpin::machine::effect::Effect> { Session::resume(it, cx) }
    fn claims(it: &Session) -> Vec<(String, String)> { Session::claims(it) }
    fn traits<'de>(it: Session) -> impl RecordBody + Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u32 = const { lyncpin::machine::session::UNRECORDED_MAX }; } };
const _: () = {
    fn fields(it: Unconfirmed) { let Unconfirmed { open, record_routes, body, repeat_at, interval_ms, give_up_at } = it; let _: (OpenRequest, Vec<String>, String, Moment, u64, Moment) = (open, record_routes, body, repeat_at, interval_ms, give_up_at); }
    fn traits<'de>(it: Unconfirmed) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Waiting) { let Waiting { open, namespace, service, until } = it; let _: (OpenRequest, String, lyncpin::csta::Service, Moment) = (open, namespace, service, until); }
    fn traits<'de>(it: Waiting) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + AsRef<OpenRequest> + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::session_timer as _;
const _: () = {
    fn fields(it: Agreed) { let Agreed { interval_s, refresher } = it; let _: (u32, Refresher) = (interval_s, refresher); }
    fn traits(it: Agreed) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::session_timer::Asked) { let lyncpin::machine::session_timer::Asked { is_supported, .. } = it; let _: (bool,) = (is_supported,); }
    fn by(request: &lyncpin::sip::Message) -> lyncpin::machine::session_timer::Asked { lyncpin::machine::session_timer::Asked::by(request) }
    fn is_too_short(it: &lyncpin::machine::session_timer::Asked, rules: &lyncpin::machine::rules::Rules) -> bool { lyncpin::machine::session_timer::Asked::is_too_short(it, rules) }
    fn agree(it: &lyncpin::machine::session_timer::Asked, standing: Option<Agreed>, rules: &lyncpin::machine::rules::Rules) -> Option<Agreed> { lyncpin::machine::session_timer::Asked::agree(it, standing, rules) }
    fn traits(it: lyncpin::machine::session_timer::Asked) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Refresher) { match it {
        Refresher::Uac => {}
        Refresher::Uas => {}
    } }
    fn name(it: Refresher) -> &'static str { Refresher::name(it) }
    fn read(text: &str) -> Option<Refresher> { Refresher::read(text) }
    fn traits(it: Refresher) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::sign_in as _;
const _: () = {
    fn variants(it: lyncpin::machine::sign_in::SignIn) { match it {
        lyncpin::machine::sign_in::SignIn::Welcome { session, effects } => { let _: (Box<Session>, Vec<lyncpin::machine::effect::Effect>) = (session, effects); }
        lyncpin::machine::sign_in::SignIn::Refused { response, refusal, user } => { let _: (lyncpin::sip::Message, Option<lyncpin::machine::refusal::Refusal>, String) = (response, refusal, user); }
    } }
    fn traits(it: lyncpin::machine::sign_in::SignIn) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn refuse(cx: lyncpin::machine::session::Context<'_>, open: &OpenRequest, refusal: lyncpin::machine::refusal::Refusal, user: String) -> lyncpin::machine::sign_in::SignIn { lyncpin::machine::sign_in::refuse(cx, open, refusal, user) } };
const _: () = { fn sign_in(cx: lyncpin::machine::session::Context<'_>, id: SessionId, flow: lyncpin::machine::input::FlowId, invite: &lyncpin::sip::Message, open: &OpenRequest, link_of: impl FnOnce(Option<&str>) -> Option<String>) -> lyncpin::machine::sign_in::SignIn { lyncpin::machine::sign_in::sign_in(cx, id, flow, invite, open, link_of) } };
const _: () = { fn sign_in_as_chosen(cx: lyncpin::machine::session::Context<'_>, id: SessionId, flow: lyncpin::machine::input::FlowId, invite: &lyncpin::sip::Message, open: &OpenRequest, choice_of: impl FnOnce(&str) -> Option<lyncpin::machine::personal_phone::Choice>, link_of: impl FnOnce(Option<&str>) -> Option<String>) -> lyncpin::machine::sign_in::SignIn { lyncpin::machine::sign_in::sign_in_as_chosen(cx, id, flow, invite, open, choice_of, link_of) } };
use lyncpin::machine::tel as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::tel::DIGITS_MAX }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::tel::TEXT_BYTES_MAX }; } };
const _: () = {
    fn fields(it: Tel) { let Tel { number, ext, phone_context, device, partition } = it; let _: (String, Option<String>, Option<String>, Option<String>, Option<String>) = (number, ext, phone_context, device, partition); }
    fn parse(text: &str) -> Result<Tel, NumberError> { Tel::parse(text) }
    fn of_device(text: &str) -> Result<Tel, NumberError> { Tel::of_device(text) }
    fn is_global(it: &Tel) -> bool { Tel::is_global(it) }
    fn is_same_line(it: &Tel, other: &Tel) -> bool { Tel::is_same_line(it, other) }
    fn shown(it: &Tel) -> String { Tel::shown(it) }
    fn traits(it: Tel) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::text_rows as _;
const _: () = {
    fn push<'t>(it: &mut TextRows, fields: impl IntoIterator<Item = &'t str>) { TextRows::push(it, fields) }
    fn len(it: &TextRows) -> usize { TextRows::len(it) }
    fn is_empty(it: &TextRows) -> bool { TextRows::is_empty(it) }
    fn text<'this>(it: &'this TextRows, row: usize) -> &'this str { TextRows::text(it, row) }
    fn fields<'this>(it: &'this TextRows, row: usize) -> impl Iterator<Item = &'this str> { TextRows::fields(it, row) }
    fn heap_bytes(it: &TextRows) -> usize { TextRows::heap_bytes(it) }
    fn shrink_to_fit(it: &mut TextRows) { TextRows::shrink_to_fit(it) }
    fn traits(it: TextRows) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::transaction as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::transaction::ANSWERED_MAX }; } };
const _: () = {
    fn variants(it: AnswerBody) { match it {
        AnswerBody::None => {}
        AnswerBody::Features { namespace, lacking } => { let _: (String, String) = (namespace, lacking); }
        AnswerBody::Xml(field0) => { let _: (String,) = (field0,); }
    } }
    fn traits<'de>(it: AnswerBody) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Answered) { let Answered { cseq, method, fingerprint, status, body, branch, is_past } = it; let _: (u32, String, u64, u16, AnswerBody, u64, bool) = (cseq, method, fingerprint, status, body, branch, is_past); }
    fn traits<'de>(it: Answered) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn find<'this>(it: &'this AnsweredRing, later: &OpenRequest) -> Option<&'this Answered> { AnsweredRing::find(it, later) }
    fn become_past(it: &mut AnsweredRing) { AnsweredRing::become_past(it) }
    fn shrink(it: &mut AnsweredRing) { AnsweredRing::shrink(it) }
    fn remember(it: &mut AnsweredRing, answer: Answered) { AnsweredRing::remember(it, answer) }
    fn traits<'de>(it: AnsweredRing) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: OpenRequest) { let OpenRequest { flow, vias, from, to, call_id, cseq, method, fingerprint, branch, is_past, ways, is_question } = it; let _: (lyncpin::machine::input::FlowId, Vec<String>, String, String, String, u32, String, u64, u64, bool, Vec<ReplyPath>, bool) = (flow, vias, from, to, call_id, cseq, method, fingerprint, branch, is_past, ways, is_question); }
    fn other_path(it: lyncpin::machine::transaction::Open) -> OpenRequest { it }
    fn response_after_end(it: &OpenRequest, rules: &lyncpin::machine::rules::Rules, has_ended: bool) -> lyncpin::sip::Message { OpenRequest::response_after_end(it, rules, has_ended) }
    fn response_481(it: &OpenRequest, rules: &lyncpin::machine::rules::Rules) -> lyncpin::sip::Message { OpenRequest::response_481(it, rules) }
    fn of(flow: lyncpin::machine::input::FlowId, request: &lyncpin::sip::Message) -> Result<OpenRequest, Malformed> { OpenRequest::of(flow, request) }
    fn comes_again(it: &mut OpenRequest, later: &OpenRequest) { OpenRequest::comes_again(it, later) }
    fn is_repeated_by(it: &OpenRequest, later: &OpenRequest) -> bool { OpenRequest::is_repeated_by(it, later) }
    fn response(it: &OpenRequest, status: u16, reason: &str, tag: Option<&str>) -> lyncpin::sip::Message { OpenRequest::response(it, status, reason, tag) }
    fn traits<'de>(it: OpenRequest) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::transaction::Order) { match it {
        lyncpin::machine::transaction::Order::Next => {}
        lyncpin::machine::transaction::Order::Late => {}
        lyncpin::machine::transaction::Order::Seen => {}
    } }
    fn traits(it: lyncpin::machine::transaction::Order) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: RemoteCSeq) { let RemoteCSeq { highest, .. } = it; let _: (u32,) = (highest,); }
    fn starting_at(number: u32) -> RemoteCSeq { RemoteCSeq::starting_at(number) }
    fn order(it: &RemoteCSeq, number: u32) -> lyncpin::machine::transaction::Order { RemoteCSeq::order(it, number) }
    fn has_seen(it: &RemoteCSeq, number: u32) -> bool { RemoteCSeq::has_seen(it, number) }
    fn see(it: &mut RemoteCSeq, number: u32) { RemoteCSeq::see(it, number) }
    fn traits<'de>(it: RemoteCSeq) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ReplyPath) { let ReplyPath { flow, vias } = it; let _: (lyncpin::machine::input::FlowId, Vec<String>) = (flow, vias); }
    fn other_path(it: lyncpin::machine::transaction::Way) -> ReplyPath { it }
    fn traits(it: ReplyPath) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn client_branch(message: &lyncpin::sip::Message) -> u64 { lyncpin::machine::transaction::client_branch(message) } };
const _: () = { fn fingerprint(bytes: &[u8]) -> u64 { lyncpin::machine::transaction::fingerprint(bytes) } };
const _: () = { fn invite_key(request: &lyncpin::sip::Message) -> Option<u64> { lyncpin::machine::transaction::invite_key(request) } };
use lyncpin::machine::trunk as _;
const _: () = {
    fn fields(it: AnsweredInLync) { let AnsweredInLync { peer, called, caller } = it; let _: (String, String, String) = (peer, called, caller); }
    fn other_path(it: lyncpin::trunk::machine::AnsweredInLync) -> AnsweredInLync { it }
    fn traits(it: AnsweredInLync) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Begun) { match it {
        Begun::Call { call, effects } => { let _: (Box<lyncpin::machine::trunk::Call>, Vec<lyncpin::machine::trunk::Effect>) = (call, effects); }
        Begun::Refused(field0) => { let _: (Box<lyncpin::sip::Message>,) = (field0,); }
    } }
    fn other_path(it: lyncpin::trunk::machine::Begun) -> Begun { it }
    fn traits(it: Begun) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::trunk::machine::Call) -> lyncpin::machine::trunk::Call { it }
    fn begin(id: &str, from: &str, flow: lyncpin::machine::input::FlowId, invite: &lyncpin::sip::Message, context: &lyncpin::machine::trunk::Context<'_>) -> Begun { lyncpin::machine::trunk::Call::begin(id, from, flow, invite, context) }
    fn keys(it: &lyncpin::machine::trunk::Call) -> Vec<lyncpin::machine::trunk::Key> { lyncpin::machine::trunk::Call::keys(it) }
    fn claims(it: &lyncpin::machine::trunk::Call, message: &lyncpin::sip::Message) -> bool { lyncpin::machine::trunk::Call::claims(it, message) }
    fn deadline(it: &lyncpin::machine::trunk::Call) -> Option<Moment> { lyncpin::machine::trunk::Call::deadline(it) }
    fn step(it: &mut lyncpin::machine::trunk::Call, input: lyncpin::machine::trunk::Input, context: &lyncpin::machine::trunk::Context<'_>) -> Vec<lyncpin::machine::trunk::Effect> { lyncpin::machine::trunk::Call::step(it, input, context) }
    fn id<'this>(it: &'this lyncpin::machine::trunk::Call) -> &'this str { lyncpin::machine::trunk::Call::id(it) }
    fn view<'this>(it: &'this lyncpin::machine::trunk::Call) -> lyncpin::machine::trunk::View<'this> { lyncpin::machine::trunk::Call::view(it) }
    fn is_in_set_up(it: &lyncpin::machine::trunk::Call) -> bool { lyncpin::machine::trunk::Call::is_in_set_up(it) }
    fn has_ended(it: &lyncpin::machine::trunk::Call) -> bool { lyncpin::machine::trunk::Call::has_ended(it) }
    fn peers<'this>(it: &'this lyncpin::machine::trunk::Call) -> Vec<&'this str> { lyncpin::machine::trunk::Call::peers(it) }
    fn traits<'de>(it: lyncpin::machine::trunk::Call) -> impl RecordBody + Serialize + Deserialize<'de> + Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'a>(it: lyncpin::machine::trunk::Context<'a>) { let lyncpin::machine::trunk::Context { now, settings, peers, other } = it; let _: (Moment, &'a lyncpin::machine::trunk::Settings, &'a lyncpin::machine::trunk::Peers, Option<&'a lyncpin::machine::trunk::Call>) = (now, settings, peers, other); }
    fn other_path<'a>(it: lyncpin::trunk::machine::Context<'a>) -> lyncpin::machine::trunk::Context<'a> { it }
    fn traits<'a>(it: lyncpin::machine::trunk::Context<'a>) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::trunk::Effect) { match it {
        lyncpin::machine::trunk::Effect::Request(field0) => { let _: (lyncpin::machine::trunk::Outgoing,) = (field0,); }
        lyncpin::machine::trunk::Effect::Respond { peer, flow, message } => { let _: (String, lyncpin::machine::input::FlowId, lyncpin::sip::Message) = (peer, flow, message); }
        lyncpin::machine::trunk::Effect::Tried { peer, is_good } => { let _: (String, bool) = (peer, is_good); }
        lyncpin::machine::trunk::Effect::AnsweredInLync(field0) => { let _: (AnsweredInLync,) = (field0,); }
        lyncpin::machine::trunk::Effect::Note(field0) => { let _: (lyncpin::machine::trunk::Note,) = (field0,); }
        lyncpin::machine::trunk::Effect::Ended(field0) => { let _: (Reason,) = (field0,); }
    } }
    fn other_path(it: lyncpin::trunk::machine::Effect) -> lyncpin::machine::trunk::Effect { it }
    fn traits(it: lyncpin::machine::trunk::Effect) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::trunk::Input) { match it {
        lyncpin::machine::trunk::Input::Message { flow, message } => { let _: (lyncpin::machine::input::FlowId, Box<lyncpin::sip::Message>) = (flow, message); }
        lyncpin::machine::trunk::Input::Undeliverable { message } => { let _: (Box<lyncpin::sip::Message>,) = (message,); }
        lyncpin::machine::trunk::Input::Tick => {}
        lyncpin::machine::trunk::Input::Resume => {}
        lyncpin::machine::trunk::Input::End => {}
    } }
    fn other_path(it: lyncpin::trunk::machine::Input) -> lyncpin::machine::trunk::Input { it }
    fn traits(it: lyncpin::machine::trunk::Input) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::trunk::Key) { let lyncpin::machine::trunk::Key(field0) = it; let _: (String,) = (field0,); }
    fn other_path(it: lyncpin::trunk::machine::Key) -> lyncpin::machine::trunk::Key { it }
    fn mark(it: &lyncpin::machine::trunk::Key) -> String { lyncpin::machine::trunk::Key::mark(it) }
    fn traits<'de>(it: lyncpin::machine::trunk::Key) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::machine::trunk::Note) { match it {
        lyncpin::machine::trunk::Note::Diagnostics { peer, text } => { let _: (String, String) = (peer, text); }
        lyncpin::machine::trunk::Note::NotTrusted { peer, status } => { let _: (String, u16) = (peer, status); }
        lyncpin::machine::trunk::Note::TooManyRing => {}
        lyncpin::machine::trunk::Note::Transferred => {}
        lyncpin::machine::trunk::Note::TransferFailed { status } => { let _: (u16,) = (status,); }
    } }
    fn other_path(it: lyncpin::trunk::machine::Note) -> lyncpin::machine::trunk::Note { it }
    fn name(it: &lyncpin::machine::trunk::Note) -> &'static str { lyncpin::machine::trunk::Note::name(it) }
    fn traits(it: lyncpin::machine::trunk::Note) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::trunk::Outgoing) { let lyncpin::machine::trunk::Outgoing { peer, hop, message } = it; let _: (String, NextHop, lyncpin::sip::Message) = (peer, hop, message); }
    fn other_path(it: lyncpin::trunk::machine::Outgoing) -> lyncpin::machine::trunk::Outgoing { it }
    fn traits(it: lyncpin::machine::trunk::Outgoing) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::trunk::machine::Peers) -> lyncpin::machine::trunk::Peers { it }
    fn probed(it: &mut lyncpin::machine::trunk::Peers, peer: &str, status: Option<u16>) { lyncpin::machine::trunk::Peers::probed(it, peer, status) }
    fn tried(it: &mut lyncpin::machine::trunk::Peers, peer: &str, is_good: bool, now: Moment) { lyncpin::machine::trunk::Peers::tried(it, peer, is_good, now) }
    fn set_calls(it: &mut lyncpin::machine::trunk::Peers, peer: &str, calls: usize) { lyncpin::machine::trunk::Peers::set_calls(it, peer, calls) }
    fn began(it: &mut lyncpin::machine::trunk::Peers, now: Moment) { lyncpin::machine::trunk::Peers::began(it, now) }
    fn set_password(it: &mut lyncpin::machine::trunk::Peers, peer: &str, password: Secret) { lyncpin::machine::trunk::Peers::set_password(it, peer, password) }
    fn is_up(it: &lyncpin::machine::trunk::Peers, peer: &str) -> bool { lyncpin::machine::trunk::Peers::is_up(it, peer) }
    fn traits(it: lyncpin::machine::trunk::Peers) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Reason) { match it {
        Reason::HungUp => {}
        Reason::Cancelled => {}
        Reason::Refused => {}
        Reason::Lost => {}
        Reason::Closed => {}
    } }
    fn other_path(it: lyncpin::trunk::machine::Reason) -> Reason { it }
    fn name(it: Reason) -> &'static str { Reason::name(it) }
    fn traits<'de>(it: Reason) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::trunk::Settings) { let lyncpin::machine::trunk::Settings { trunk, rules, tcp, tls } = it; let _: (lyncpin::config::Trunk, Arc<lyncpin::machine::rules::Rules>, String, String) = (trunk, rules, tcp, tls); }
    fn other_path(it: lyncpin::trunk::machine::Settings) -> lyncpin::machine::trunk::Settings { it }
    fn traits(it: lyncpin::machine::trunk::Settings) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Side) { match it {
        Side::Lync => {}
        Side::Phones => {}
    } }
    fn other_path(it: lyncpin::trunk::machine::Side) -> Side { it }
    fn other(it: Side) -> Side { Side::other(it) }
    fn traits<'de>(it: Side) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + From<TrunkSide> + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'c>(it: lyncpin::machine::trunk::View<'c>) { let lyncpin::machine::trunk::View { caller, called, began_at, is_answered } = it; let _: (&'c str, &'c str, Moment, bool) = (caller, called, began_at, is_answered); }
    fn other_path<'c>(it: lyncpin::trunk::machine::View<'c>) -> lyncpin::machine::trunk::View<'c> { it }
    fn traits<'c>(it: lyncpin::machine::trunk::View<'c>) -> impl Clone + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn begins_call(message: &lyncpin::sip::Message) -> bool { lyncpin::machine::trunk::begins_call(message) }
    fn begins_call_2(message: &lyncpin::sip::Message) -> bool { lyncpin::trunk::machine::begins_call(message) }
};
const _: () = {
    fn id_of(message: &lyncpin::sip::Message) -> Option<String> { lyncpin::machine::trunk::id_of(message) }
    fn id_of_2(message: &lyncpin::sip::Message) -> Option<String> { lyncpin::trunk::machine::id_of(message) }
};
const _: () = {
    fn key_of(message: &lyncpin::sip::Message) -> Option<lyncpin::machine::trunk::Key> { lyncpin::machine::trunk::key_of(message) }
    fn key_of_2(message: &lyncpin::sip::Message) -> Option<lyncpin::machine::trunk::Key> { lyncpin::trunk::machine::key_of(message) }
};
const _: () = {
    fn key_replaced(message: &lyncpin::sip::Message) -> Option<lyncpin::machine::trunk::Key> { lyncpin::machine::trunk::key_replaced(message) }
    fn key_replaced_2(message: &lyncpin::sip::Message) -> Option<lyncpin::machine::trunk::Key> { lyncpin::trunk::machine::key_replaced(message) }
};
const _: () = {
    fn probe(peer: &str, seed: &str, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::machine::trunk::Outgoing> { lyncpin::machine::trunk::probe(peer, seed, settings) }
    fn probe_2(peer: &str, seed: &str, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::machine::trunk::Outgoing> { lyncpin::trunk::machine::probe(peer, seed, settings) }
};
const _: () = {
    fn refusal(request: &lyncpin::sip::Message, status: u16, retry_after_s: Option<u32>, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::sip::Message> { lyncpin::machine::trunk::refusal(request, status, retry_after_s, settings) }
    fn refusal_2(request: &lyncpin::sip::Message, status: u16, retry_after_s: Option<u32>, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::sip::Message> { lyncpin::trunk::machine::refusal(request, status, retry_after_s, settings) }
};
const _: () = {
    use lyncpin::machine::trunk::sdp as _;
    use lyncpin::trunk::machine::sdp as _;
};
const _: () = {
    fn other_path(it: lyncpin::trunk::machine::sdp::Description) -> Description { it }
    fn of(message: &lyncpin::sip::Message) -> Option<Description> { Description::of(message) }
    fn to_bytes(it: &Description) -> Bytes { Description::to_bytes(it) }
    fn put_into(it: &Description, message: &mut lyncpin::sip::Message) { Description::put_into(it, message) }
    fn has_key(it: &Description) -> bool { Description::has_key(it) }
    fn rejection(it: &Description) -> Description { Description::rejection(it) }
    fn origin<'this>(it: &'this Description) -> Option<lyncpin::machine::trunk::sdp::Origin<'this>> { Description::origin(it) }
    fn traits<'de>(it: Description) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<'d>(it: lyncpin::machine::trunk::sdp::Origin<'d>) { let lyncpin::machine::trunk::sdp::Origin { session, version } = it; let _: ([&'d str; 5], u128) = (session, version); }
    fn other_path<'d>(it: lyncpin::trunk::machine::sdp::Origin<'d>) -> lyncpin::machine::trunk::sdp::Origin<'d> { it }
    fn traits<'d>(it: lyncpin::machine::trunk::sdp::Origin<'d>) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn continue_origin(message: &mut lyncpin::sip::Message, last: &Description) { lyncpin::machine::trunk::sdp::continue_origin(message, last) }
    fn continue_origin_2(message: &mut lyncpin::sip::Message, last: &Description) { lyncpin::trunk::machine::sdp::continue_origin(message, last) }
};
const _: () = {
    fn is_only_encrypted(message: &lyncpin::sip::Message) -> bool { lyncpin::machine::trunk::sdp::is_only_encrypted(message) }
    fn is_only_encrypted_2(message: &lyncpin::sip::Message) -> bool { lyncpin::trunk::machine::sdp::is_only_encrypted(message) }
};
const _: () = {
    fn rejection(offer: &lyncpin::sip::Message) -> Option<Bytes> { lyncpin::machine::trunk::sdp::rejection(offer) }
    fn rejection_2(offer: &lyncpin::sip::Message) -> Option<Bytes> { lyncpin::trunk::machine::sdp::rejection(offer) }
};
const _: () = {
    fn remove_keys(message: &mut lyncpin::sip::Message) { lyncpin::machine::trunk::sdp::remove_keys(message) }
    fn remove_keys_2(message: &mut lyncpin::sip::Message) { lyncpin::trunk::machine::sdp::remove_keys(message) }
};
const _: () = {
    fn stray(request: &lyncpin::sip::Message, is_serving: bool, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::sip::Message> { lyncpin::machine::trunk::stray(request, is_serving, settings) }
    fn stray_2(request: &lyncpin::sip::Message, is_serving: bool, settings: &lyncpin::machine::trunk::Settings) -> Option<lyncpin::sip::Message> { lyncpin::trunk::machine::stray(request, is_serving, settings) }
};
use lyncpin::machine::user_import as _;
const _: () = {
    fn fields(it: UserImport) { let UserImport { users, new, changed, surplus, others } = it; let _: (Vec<ListedUser>, Vec<usize>, Vec<(usize, usize)>, Vec<usize>, Vec<usize>) = (users, new, changed, surplus, others); }
    fn compare(entered: &[ListedUser], imported: Vec<(Appearance, lyncpin::machine::user_list::Person)>) -> UserImport { UserImport::compare(entered, imported) }
    fn traits(it: UserImport) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::machine::user_list as _;
const _: () = {
    fn fields(it: ListedUser) { let ListedUser { id, appearance, person } = it; let _: (String, Appearance, lyncpin::machine::user_list::Person) = (id, appearance, person); }
    fn traits<'de>(it: ListedUser) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::user_list::PERSON_CHARS_MAX }; } };
const _: () = {
    fn new<'p>(people: impl IntoIterator<Item = &'p lyncpin::machine::user_list::Person>) -> People { People::new(people) }
    fn texts<'this>(it: &'this People, row: usize) -> Option<impl Iterator<Item = &'this str>> { People::texts(it, row) }
    fn get(it: &People, row: usize) -> lyncpin::machine::user_list::Person { People::get(it, row) }
    fn traits(it: People) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::machine::user_list::Person) { let lyncpin::machine::user_list::Person { name, department, title, mail } = it; let _: (String, String, String, String) = (name, department, title, mail); }
    fn texts<'this>(it: &'this lyncpin::machine::user_list::Person) -> [&'this str; 4] { lyncpin::machine::user_list::Person::texts(it) }
    fn of_texts<'t>(texts: &mut impl Iterator<Item = &'t str>) -> lyncpin::machine::user_list::Person { lyncpin::machine::user_list::Person::of_texts(texts) }
    fn traits<'de>(it: lyncpin::machine::user_list::Person) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Hash + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Source) { match it {
        Source::Entered => {}
        Source::File => {}
        Source::ActiveDirectory => {}
    } }
    fn of_place(place: u32) -> Source { Source::of_place(place) }
    fn name(it: Source) -> &'static str { Source::name(it) }
    fn traits<'de>(it: Source) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + ToSchema { it }
};
use lyncpin::machine::user_list::merge as _;
const _: () = { fn constant() { let _: usize = const { lyncpin::machine::user_list::merge::CONFLICTS_MAX }; } };
const _: () = {
    fn fields(it: Conflict) { let Conflict { source, id, user, why } = it; let _: (Source, String, u64, Unused) = (source, id, user, why); }
    fn problem(it: &Conflict) -> String { Conflict::problem(it) }
    fn remedy(it: &Conflict) -> String { Conflict::remedy(it) }
    fn traits(it: Conflict) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Merged) { let Merged { entries, conflicts, conflicts_count } = it; let _: (Vec<SourceEntry>, Vec<Conflict>, usize) = (entries, conflicts, conflicts_count); }
    fn traits(it: Merged) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SourceEntry) { let SourceEntry { source, id, rank, appearance } = it; let _: (Source, String, u32, Appearance) = (source, id, rank, appearance); }
    fn user(it: &SourceEntry) -> u64 { SourceEntry::user(it) }
    fn place(it: &SourceEntry) -> u32 { SourceEntry::place(it) }
    fn traits(it: SourceEntry) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Unused) { match it {
        Unused::Faulty(field0) => { let _: (lyncpin::machine::directory::Fault,) = (field0,); }
        Unused::Repeated => {}
        Unused::Overruled { by } => { let _: (Source,) = (by,); }
        Unused::TooMany => {}
    } }
    fn traits(it: Unused) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn merge(entries: Vec<SourceEntry>) -> Merged { lyncpin::machine::user_list::merge::merge(entries) } };
use lyncpin::mutant as _;
const _: () = {
    fn variants(it: Mutant) { match it {
        Mutant::NoFence => {}
        Mutant::OwnJoinEndsLife => {}
        Mutant::FencedLivesOn => {}
        Mutant::JoinLeavesFormer => {}
        Mutant::RecordsDieWithOwner => {}
        Mutant::StaleVersionAccepted => {}
        Mutant::VersionReused => {}
        Mutant::SnapshotLosesLast => {}
        Mutant::StaleRead => {}
        Mutant::LostIsDefinite => {}
        Mutant::StuckElection => {}
        Mutant::WitnessKeepsLeading => {}
        Mutant::FenceWithoutLease => {}
        Mutant::HeartbeatsSuffice => {}
        Mutant::LeaderRestored => {}
        Mutant::TruncateForgotten => {}
        Mutant::RepliesSwapped => {}
        Mutant::NoFsync => {}
        Mutant::VoteAfterEmptyStore => {}
        Mutant::RevertIgnored => {}
        Mutant::CommittedCut => {}
        Mutant::ReplacedLivesOn => {}
        Mutant::AnswerBeforeCommit => {}
        Mutant::BlindRepeat => {}
        Mutant::AskedNotRecorded => {}
        Mutant::CSeqInMemory => {}
        Mutant::PerNodeTransactionCache => {}
        Mutant::EndForgotten => {}
        Mutant::DropEventAtTakeover => {}
        Mutant::EventTwice => {}
        Mutant::EventOutOfOrder => {}
        Mutant::NoReconcile => {}
        Mutant::IntentIgnored => {}
        Mutant::MonitorNotRemade => {}
        Mutant::LinkLossIgnored => {}
        Mutant::HoldDownIgnored => {}
        Mutant::NeverAlone => {}
        Mutant::AlonePassesHealthCheck => {}
        Mutant::AloneContinuesDialogs => {}
        Mutant::AloneEditsRecords => {}
        Mutant::SupersededKept => {}
        Mutant::LocalSessionsDropped => {}
        Mutant::MergesOldCopy => {}
        Mutant::DamageIgnored => {}
        Mutant::DiskErrorIgnored => {}
        Mutant::AnyCertificate => {}
        Mutant::NodeIdIgnored => {}
        Mutant::SystemResolverOnly => {}
        Mutant::VerdictAlwaysWell => {}
        Mutant::HeadUnbounded => {}
        Mutant::HeadNeverTimesOut => {}
        Mutant::StatusEchoed => {}
        Mutant::StatusStale => {}
        Mutant::OwnClockKept => {}
        Mutant::LocalTimesKept => {}
        Mutant::IdleClientsForgotten => {}
        Mutant::RecallsWhileCutOff => {}
        Mutant::SignInsNotMerged => {}
        Mutant::EarlyCertificateKept => {}
        Mutant::WrongClockRenews => {}
        Mutant::ForgottenTermResumed => {}
        Mutant::LateRequestServed => {}
        Mutant::UserStepsIgnored => {}
        Mutant::NetworkAlwaysBlamed => {}
        Mutant::SnapshotRenamesParty => {}
    } }
    fn other_path(it: lyncpin_cluster::mutant::Mutant) -> Mutant { it }
    fn traits(it: Mutant) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn mutant(argument0: Mutant) -> bool { lyncpin::mutant::mutant(argument0) }
    fn mutant_2(argument0: Mutant) -> bool { lyncpin_cluster::mutant::mutant(argument0) }
};
use lyncpin::presence as _;
const _: () = { fn alias(it: lyncpin::presence::AskCentre) { let _: Box<dyn Fn(&Option<Arc<str>>, CentreAsk)> = it; } };
const _: () = { fn alias(it: ConnectPool) { let _: Box<dyn Fn(PresencePool, tokio::sync::mpsc::Receiver<PoolRequest>, tokio::sync::mpsc::Sender<PoolEvent>) -> LocalBoxFuture<'static, ()>> = it; } };
const _: () = {
    fn all(it: &LyncPresences, records: &lyncpin::store::Records) -> BTreeMap<Arc<str>, LyncPresence> { LyncPresences::all(it, records) }
    fn traits(it: LyncPresences) -> impl Default + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PoolState) { let PoolState { name, is_up, why, people, refused, last_refusal } = it; let _: (String, bool, Option<String>, usize, usize, Option<String>) = (name, is_up, why, people, refused, last_refusal); }
    fn traits(it: PoolState) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn get(it: &PresenceState) -> lyncpin::presence::State { PresenceState::get(it) }
    fn traits(it: PresenceState) -> impl Clone + Default + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn open(config: &Presence, copies: Option<LastGood>) -> RulesFile { RulesFile::open(config, copies) }
    fn current(it: &RulesFile) -> Arc<lyncpin::machine::presence::rules::Rules> { RulesFile::current(it) }
    fn problems(it: &RulesFile) -> Arc<Vec<Problem>> { RulesFile::problems(it) }
    fn path<'this>(it: &'this RulesFile) -> Option<&'this Path> { RulesFile::path(it) }
    fn look(it: &RulesFile) { RulesFile::look(it) }
    fn traits(it: RulesFile) -> impl Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::presence::Setup) { let lyncpin::presence::Setup { records, clock, pools, rules, board, centres, directory, ask_centre, connect, may_act, is_leaving, count, state } = it; let _: (lyncpin::store::Records, Clock, Vec<PresencePool>, Arc<RulesFile>, Arc<CentreBoard>, BTreeSet<Option<Arc<str>>>, Box<dyn Fn() -> Arc<lyncpin::machine::directory::Directory>>, lyncpin::presence::AskCentre, ConnectPool, Box<dyn Fn() -> bool>, Box<dyn Fn() -> bool>, Box<dyn Fn(&'static str)>, PresenceState) = (records, clock, pools, rules, board, centres, directory, ask_centre, connect, may_act, is_leaving, count, state); }
    fn traits(it: lyncpin::presence::Setup) -> impl Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::presence::State) { let lyncpin::presence::State { works_here, people, pools } = it; let _: (bool, usize, Vec<PoolState>) = (works_here, people, pools); }
    fn traits(it: lyncpin::presence::State) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn check(config: &Presence) -> Vec<Problem> { lyncpin::presence::check(config) } };
use lyncpin::presence::pool as _;
const _: () = {
    fn variants(it: PoolEvent) { match it {
        PoolEvent::Up => {}
        PoolEvent::Down { why } => { let _: (String,) = (why,); }
        PoolEvent::Presence { sip, presence, is_own } => { let _: (Arc<str>, LyncPresence, bool) = (sip, presence, is_own); }
        PoolEvent::Origin { sip, origin } => { let _: (Arc<str>, lyncpin::machine::presence::Origin) = (sip, origin); }
        PoolEvent::Published { sip, presence } => { let _: (Arc<str>, LyncPresence) = (sip, presence); }
        PoolEvent::Refused { sip, why } => { let _: (Arc<str>, String) = (sip, why); }
        PoolEvent::Elsewhere { sip, host, why } => { let _: (Arc<str>, String, String) = (sip, host, why); }
        PoolEvent::Crashed { sip } => { let _: (Arc<str>,) = (sip,); }
        PoolEvent::Remember { sip, memory } => { let _: (Arc<str>, PoolMemory) = (sip, memory); }
    } }
    fn other_path(it: lyncpin::machine::presence::pool::PoolEvent) -> PoolEvent { it }
    fn traits(it: PoolEvent) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PoolMemory) { let PoolMemory { published, chosen } = it; let _: (Option<LyncPresence>, Vec<lyncpin::machine::presence::pool::Choice>) = (published, chosen); }
    fn other_path(it: lyncpin::machine::presence::pool::PoolMemory) -> PoolMemory { it }
    fn traits<'de>(it: PoolMemory) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PoolRequest) { match it {
        PoolRequest::Follow { sip, memory } => { let _: (Arc<str>, PoolMemory) = (sip, memory); }
        PoolRequest::Watch { sip } => { let _: (Arc<str>,) = (sip,); }
        PoolRequest::Forget { sip } => { let _: (Arc<str>,) = (sip,); }
        PoolRequest::Publish { sip, presence } => { let _: (Arc<str>, LyncPresence) = (sip, presence); }
        PoolRequest::Endpoint { sip, states } => { let _: (Arc<str>, EndpointStates) = (sip, states); }
    } }
    fn other_path(it: lyncpin::machine::presence::pool::PoolRequest) -> PoolRequest { it }
    fn traits(it: PoolRequest) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { async fn connect(pool: &PresencePool, connector: lyncpin::transport::Connector, requests: tokio::sync::mpsc::Receiver<PoolRequest>, events: tokio::sync::mpsc::Sender<PoolEvent>) { spawnable(lyncpin::presence::pool::connect(pool, connector, requests, events)).await } };
const _: () = { async fn run(setup: lyncpin::presence::Setup) -> Infallible { lyncpin::presence::run(setup).await } };
use lyncpin::register_phone_system as _;
use lyncpin::runtime as _;
const _: () = {
    async fn blocking<T>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> where T: Send + 'static { lyncpin::runtime::blocking::<T>(work).await }
    async fn blocking_2<T>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> where T: Send + 'static { lyncpin_cluster::runtime::blocking::<T>(work).await }
};
const _: () = {
    fn random() -> Option<u64> { lyncpin::runtime::random() }
    fn random_2() -> Option<u64> { lyncpin_cluster::runtime::random() }
};
const _: () = {
    fn spawn(future: BoxFuture<'static, ()>) { lyncpin::runtime::spawn(future) }
    fn spawn_2(future: BoxFuture<'static, ()>) { lyncpin_cluster::runtime::spawn(future) }
};
use lyncpin::sip as _;
const _: () = {
    fn fields(it: CSeq) { let CSeq { number, method } = it; let _: (u32, String) = (number, method); }
    fn parse(text: &str) -> Result<CSeq, Malformed> { CSeq::parse(text) }
    fn traits(it: CSeq) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn push(it: &mut Headers, name: impl AsRef<str>, value: impl AsRef<str>) { Headers::push(it, name, value) }
    fn insert_first(it: &mut Headers, name: impl AsRef<str>, value: impl AsRef<str>) { Headers::insert_first(it, name, value) }
    fn set(it: &mut Headers, name: impl AsRef<str>, value: impl AsRef<str>) { Headers::set(it, name, value) }
    fn remove(it: &mut Headers, name: &str) -> usize { Headers::remove(it, name) }
    fn len(it: &Headers) -> usize { Headers::len(it) }
    fn is_empty(it: &Headers) -> bool { Headers::is_empty(it) }
    fn get<'this>(it: &'this Headers, name: &str) -> Option<&'this str> { Headers::get(it, name) }
    fn values<'a>(it: &'a Headers, name: &'a str) -> impl Iterator<Item = &'a str> + 'a { Headers::values(it, name) }
    fn fields<'a>(it: &'a Headers, name: &'a str) -> impl Iterator<Item = &'a str> + 'a { Headers::fields(it, name) }
    fn iter<'this>(it: &'this Headers) -> impl Iterator<Item = (&'this str, &'this str)> { Headers::iter(it) }
    fn has_token(it: &Headers, name: &str, token: &str) -> bool { Headers::has_token(it, name, token) }
    fn call_id<'this>(it: &'this Headers) -> Result<&'this str, Malformed> { Headers::call_id(it) }
    fn cseq(it: &Headers) -> Result<CSeq, Malformed> { Headers::cseq(it) }
    fn from(it: &Headers) -> Result<NameAddr, Malformed> { Headers::from(it) }
    fn to(it: &Headers) -> Result<NameAddr, Malformed> { Headers::to(it) }
    fn contact(it: &Headers) -> Result<Option<NameAddr>, Malformed> { Headers::contact(it) }
    fn top_via(it: &Headers) -> Result<Via, Malformed> { Headers::top_via(it) }
    fn session_expires(it: &Headers) -> Result<Option<(u32, Option<String>)>, Malformed> { Headers::session_expires(it) }
    fn min_se(it: &Headers) -> Result<Option<u32>, Malformed> { Headers::min_se(it) }
    fn max_forwards(it: &Headers) -> Result<Option<u8>, Malformed> { Headers::max_forwards(it) }
    fn content_length(it: &Headers) -> Result<Option<u32>, Malformed> { Headers::content_length(it) }
    fn is_content_type(it: &Headers, media_type: &str) -> bool { Headers::is_content_type(it, media_type) }
    fn tag_to(it: &mut Headers, tag: &str) { Headers::tag_to(it, tag) }
    fn traits(it: Headers) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Malformed) { match it {
        Malformed::HeadUnended => {}
        Malformed::StartLine => {}
        Malformed::Version => {}
        Malformed::LineEnd { line } => { let _: (usize,) = (line,); }
        Malformed::HeaderName { line } => { let _: (usize,) = (line,); }
        Malformed::Control { line } => { let _: (usize,) = (line,); }
        Malformed::NotUtf8 => {}
        Malformed::TooManyHeaders { max } => { let _: (usize,) = (max,); }
        Malformed::BodyShort => {}
        Malformed::Missing { name } => { let _: (&'static str,) = (name,); }
        Malformed::Repeated { name } => { let _: (&'static str,) = (name,); }
        Malformed::Value { name } => { let _: (&'static str,) = (name,); }
        Malformed::MethodMismatch => {}
        Malformed::Uri => {}
        Malformed::NameAddr => {}
    } }
    fn status(it: Malformed) -> u16 { Malformed::status(it) }
    fn traits(it: Malformed) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::sip::Message) { let lyncpin::sip::Message { start, headers, body } = it; let _: (StartLine, Headers, Bytes) = (start, headers, body); }
    fn request(method: impl Into<String>, uri: impl Into<String>) -> lyncpin::sip::Message { lyncpin::sip::Message::request(method, uri) }
    fn response(status: u16, reason: impl Into<String>) -> lyncpin::sip::Message { lyncpin::sip::Message::response(status, reason) }
    fn parse(bytes: &Bytes) -> Result<lyncpin::sip::Message, Malformed> { lyncpin::sip::Message::parse(bytes) }
    fn check(it: &lyncpin::sip::Message) -> Result<(), Malformed> { lyncpin::sip::Message::check(it) }
    fn to_bytes(it: &lyncpin::sip::Message) -> Bytes { lyncpin::sip::Message::to_bytes(it) }
    fn method<'this>(it: &'this lyncpin::sip::Message) -> Option<&'this str> { lyncpin::sip::Message::method(it) }
    fn request_uri<'this>(it: &'this lyncpin::sip::Message) -> Option<&'this str> { lyncpin::sip::Message::request_uri(it) }
    fn status(it: &lyncpin::sip::Message) -> Option<u16> { lyncpin::sip::Message::status(it) }
    fn reply_to(request: &lyncpin::sip::Message, status: u16, reason: impl Into<String>) -> lyncpin::sip::Message { lyncpin::sip::Message::reply_to(request, status, reason) }
    fn traits(it: lyncpin::sip::Message) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: NameAddr) { let NameAddr { display, uri, params, text } = it; let _: (String, Uri, String, String) = (display, uri, params, text); }
    fn parse(text: &str) -> Result<NameAddr, Malformed> { NameAddr::parse(text) }
    fn param<'this>(it: &'this NameAddr, name: &str) -> Option<&'this str> { NameAddr::param(it, name) }
    fn tag<'this>(it: &'this NameAddr) -> Option<&'this str> { NameAddr::tag(it) }
    fn traits(it: NameAddr) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: StartLine) { match it {
        StartLine::Request { method, uri } => { let _: (String, String) = (method, uri); }
        StartLine::Response { status, reason } => { let _: (u16, String) = (status, reason); }
    } }
    fn traits(it: StartLine) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Uri) { let Uri { scheme, user, host, port, params, text } = it; let _: (String, String, String, Option<u16>, String, String) = (scheme, user, host, port, params, text); }
    fn parse(text: &str) -> Result<Uri, Malformed> { Uri::parse(text) }
    fn param<'this>(it: &'this Uri, name: &str) -> Option<&'this str> { Uri::param(it, name) }
    fn headers<'this>(it: &'this Uri) -> Option<&'this str> { Uri::headers(it) }
    fn user_name<'this>(it: &'this Uri) -> &'this str { Uri::user_name(it) }
    fn address_of_record(it: &Uri) -> String { Uri::address_of_record(it) }
    fn traits(it: Uri) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Via) { let Via { transport, sent_by, branch, text } = it; let _: (String, String, Option<String>, String) = (transport, sent_by, branch, text); }
    fn parse(text: &str) -> Result<Via, Malformed> { Via::parse(text) }
    fn param<'this>(it: &'this Via, name: &str) -> Option<&'this str> { Via::param(it, name) }
    fn transaction_branch<'this>(it: &'this Via) -> Option<&'this str> { Via::transaction_branch(it) }
    fn traits(it: Via) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn reason_of(status: u16) -> &'static str { lyncpin::sip::reason_of(status) } };
use lyncpin::sip::stream as _;
const _: () = {
    fn variants(it: lyncpin::sip::stream::Frame) { match it {
        lyncpin::sip::stream::Frame::Message(field0) => { let _: (Box<lyncpin::sip::Message>,) = (field0,); }
        lyncpin::sip::stream::Frame::Ping => {}
        lyncpin::sip::stream::Frame::Malformed { error, reply } => { let _: (Malformed, Option<Box<lyncpin::sip::Message>>) = (error, reply); }
    } }
    fn traits(it: lyncpin::sip::stream::Frame) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::sip::stream::FrameError) { let lyncpin::sip::stream::FrameError { fault, .. } = it; let _: (StreamFault,) = (fault,); }
    fn reply<'this>(it: &'this lyncpin::sip::stream::FrameError) -> Option<&'this lyncpin::sip::Message> { lyncpin::sip::stream::FrameError::reply(it) }
    fn traits(it: lyncpin::sip::stream::FrameError) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(limits: lyncpin::sip::stream::Limits) -> Framer { Framer::new(limits) }
    fn push(it: &mut Framer, bytes: &[u8]) { Framer::push(it, bytes) }
    fn next_frame(it: &mut Framer) -> Result<Option<lyncpin::sip::stream::Frame>, lyncpin::sip::stream::FrameError> { Framer::next_frame(it) }
    fn is_mid_message(it: &Framer) -> bool { Framer::is_mid_message(it) }
    fn is_idle(it: &Framer) -> bool { Framer::is_idle(it) }
    fn buffer_bytes(it: &Framer) -> usize { Framer::buffer_bytes(it) }
    fn traits(it: Framer) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::sip::stream::Limits) { let lyncpin::sip::stream::Limits { head_bytes_max, headers_max, body_bytes_max } = it; let _: (usize, usize, usize) = (head_bytes_max, headers_max, body_bytes_max); }
    fn traits(it: lyncpin::sip::stream::Limits) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: StreamFault) { match it {
        StreamFault::LineEnd => {}
        StreamFault::NotSip => {}
        StreamFault::HeadTooLong { max } => { let _: (usize,) = (max,); }
        StreamFault::BodyTooLong { max } => { let _: (usize,) = (max,); }
        StreamFault::Length => {}
        StreamFault::LengthsDiffer => {}
        StreamFault::LengthMissing => {}
    } }
    fn status(it: StreamFault) -> u16 { StreamFault::status(it) }
    fn traits(it: StreamFault) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::store as _;
const _: () = {
    fn now(it: Commit) -> Result<Result<u64, CommitRefused>, Commit> { Commit::now(it) }
    fn traits(it: Commit) -> impl Future<Output = Result<u64, CommitRefused>> + Send + Unpin { it }
};
const _: () = {
    fn variants(it: CommitRefused) { match it {
        CommitRefused::Refused(field0) => { let _: (lyncpin_cluster::Refusal,) = (field0,); }
        CommitRefused::Failed(field0) => { let _: (CommitError,) = (field0,); }
        CommitRefused::Unwritable(field0) => { let _: (EnvelopeError,) = (field0,); }
    } }
    fn is_definite(it: &CommitRefused) -> bool { CommitRefused::is_definite(it) }
    fn traits(it: CommitRefused) -> impl From<CommitError> + From<lyncpin_cluster::Refusal> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields<T>(it: lyncpin::store::Loaded<T>) { let lyncpin::store::Loaded { key, value, version, owner, claims } = it; let _: (Arc<str>, T, u64, Incarnation, Claims) = (key, value, version, owner, claims); }
    fn traits<T>(it: lyncpin::store::Loaded<T>) -> impl Clone where T: Clone { it }
    fn traits_2<T>(it: lyncpin::store::Loaded<T>) -> impl PartialEq where T: PartialEq { it }
    fn traits_3<T>(it: lyncpin::store::Loaded<T>) -> impl Debug where T: Debug { it }
    fn traits_4<T>(it: lyncpin::store::Loaded<T>) -> impl Send where T: Send { it }
    fn traits_5<T>(it: lyncpin::store::Loaded<T>) -> impl Sync where T: Sync { it }
    fn traits_6<T>(it: lyncpin::store::Loaded<T>) -> impl Unpin where T: Unpin { it }
    fn traits_7<T>(it: lyncpin::store::Loaded<T>) -> impl RefUnwindSafe where T: RefUnwindSafe { it }
    fn traits_8<T>(it: lyncpin::store::Loaded<T>) -> impl UnwindSafe where T: UnwindSafe { it }
};
const _: () = {
    fn refresh<T, P>(it: &mut lyncpin::store::Parts<T, P>, records: &lyncpin::store::Records, prefix: &str) -> usize where T: RecordBody, P: DeserializeOwned { <lyncpin::store::Parts<T, P>>::refresh(it, records, prefix) }
    fn iter<'this, T, P>(it: &'this lyncpin::store::Parts<T, P>) -> impl Iterator<Item = &'this P> where T: RecordBody, P: DeserializeOwned { <lyncpin::store::Parts<T, P>>::iter(it) }
    fn traits<T, P>(it: lyncpin::store::Parts<T, P>) -> impl Default + Unpin { it }
    fn traits_2<T, P>(it: lyncpin::store::Parts<T, P>) -> impl Send where P: Send { it }
    fn traits_3<T, P>(it: lyncpin::store::Parts<T, P>) -> impl Sync where P: Sync { it }
    fn traits_4<T, P>(it: lyncpin::store::Parts<T, P>) -> impl RefUnwindSafe + UnwindSafe where P: RefUnwindSafe { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Serialize + DeserializeOwned where This: RecordBody { it }
    fn KIND<This>() where This: RecordBody { let _: u8 = const { <This as RecordBody>::KIND }; }
    fn KEYS<This>() where This: RecordBody { let _: &'static [&'static str] = const { <This as RecordBody>::KEYS }; }
    fn DICTIONARY<This>() where This: RecordBody { let _: &'static [u8] = const { <This as RecordBody>::DICTIONARY }; }
    struct Least<Own>(Own);
    impl<Own> RecordBody for Least<Own> where Self: Serialize + DeserializeOwned {
        const KIND: u8 = any();
    }
    struct Most<Own>(Own);
    impl<Own> RecordBody for Most<Own> where Self: Serialize + DeserializeOwned {
        const KIND: u8 = any();
        const KEYS: &'static [&'static str] = any();
        const DICTIONARY: &'static [u8] = any();
    }
};
const _: () = {
    async fn edit<T, E>(it: &lyncpin::store::Records, key: &str, decide: impl FnMut(Option<&T>) -> Result<Edit<T>, E>) -> Result<(), EditError<E>> where T: RecordBody + PartialEq { lyncpin::store::Records::edit::<T, E>(it, key, decide).await }
    async fn edit_all<T, E>(it: &lyncpin::store::Records, keys: &[Arc<str>], decide: impl FnMut(&str, Option<&T>) -> Result<Edit<T>, E>) -> Result<(), EditError<E>> where T: RecordBody + PartialEq { lyncpin::store::Records::edit_all::<T, E>(it, keys, decide).await }
    async fn join(store: Arc<dyn FencedStore>, node: &str) -> Result<lyncpin::store::Records, CommitRefused> { spawnable(lyncpin::store::Records::join(store, node)).await }
    fn incarnation(it: &lyncpin::store::Records) -> Incarnation { lyncpin::store::Records::incarnation(it) }
    fn store<'this>(it: &'this lyncpin::store::Records) -> &'this Arc<dyn FencedStore> { lyncpin::store::Records::store(it) }
    fn commit<T>(it: &lyncpin::store::Records, key: &str, expected: u64, claims: Claims, value: &T) -> Commit where T: RecordBody { lyncpin::store::Records::commit::<T>(it, key, expected, claims, value) }
    fn commit_to_act<T>(it: &lyncpin::store::Records, key: &str, expected: u64, claims: Claims, value: &T) -> Commit where T: RecordBody { lyncpin::store::Records::commit_to_act::<T>(it, key, expected, claims, value) }
    fn confirm(it: &lyncpin::store::Records, key: &str, version: u64) -> Commit { lyncpin::store::Records::confirm(it, key, version) }
    fn remove(it: &lyncpin::store::Records, key: &str, expected: u64) -> Commit { lyncpin::store::Records::remove(it, key, expected) }
    fn take(it: &lyncpin::store::Records, key: &str, expected: u64) -> Commit { lyncpin::store::Records::take(it, key, expected) }
    async fn take_all(it: &lyncpin::store::Records, records: impl Iterator<Item = (String, u64)>) -> Result<Vec<u64>, CommitRefused> { lyncpin::store::Records::take_all(it, records).await }
    async fn fence(it: &lyncpin::store::Records, dead: Incarnation) -> Result<u64, CommitRefused> { spawnable(lyncpin::store::Records::fence(it, dead)).await }
    fn load<T>(it: &lyncpin::store::Records, key: &str) -> Result<Option<lyncpin::store::Loaded<T>>, lyncpin::store::Unreadable> where T: RecordBody { lyncpin::store::Records::load::<T>(it, key) }
    fn load_all<T>(it: &lyncpin::store::Records, prefix: &str) -> impl Iterator<Item = Result<lyncpin::store::Loaded<T>, lyncpin::store::Unreadable>> where T: RecordBody { lyncpin::store::Records::load_all::<T>(it, prefix) }
    fn load_partial<T, G>(it: &lyncpin::store::Records, prefix: &str) -> impl Iterator<Item = Result<lyncpin::store::Loaded<G>, lyncpin::store::Unreadable>> where T: RecordBody, G: DeserializeOwned { lyncpin::store::Records::load_partial::<T, G>(it, prefix) }
    fn owner_of(it: &lyncpin::store::Records, key: &str) -> Option<Incarnation> { lyncpin::store::Records::owner_of(it, key) }
    fn node_of(it: &lyncpin::store::Records, incarnation: Incarnation) -> Option<Arc<str>> { lyncpin::store::Records::node_of(it, incarnation) }
    fn traits(it: lyncpin::store::Records) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::store::Unreadable) { let lyncpin::store::Unreadable { key, why } = it; let _: (Arc<str>, EnvelopeError) = (key, why); }
    fn traits(it: lyncpin::store::Unreadable) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
use lyncpin::store::cluster_node as _;
const _: () = {
    fn other_path(it: lyncpin::store::pair::Pair) -> ClusterNode { it }
    async fn backup(it: &ClusterNode) -> Result<Vec<u8>, CommitError> { spawnable(ClusterNode::backup(it)).await }
    async fn restore(it: &ClusterNode, file: &[u8]) -> std::io::Result<usize> { spawnable(ClusterNode::restore(it, file)).await }
    fn exit_notice(it: &ClusterNode) -> Option<ExitNotice> { ClusterNode::exit_notice(it) }
    async fn start(config: &Config) -> Result<ClusterNode, ClusterNodeError> { spawnable(ClusterNode::start(config)).await }
    async fn join(it: &ClusterNode) -> Result<lyncpin::store::Records, CommitRefused> { spawnable(ClusterNode::join(it)).await }
    fn name(it: &ClusterNode) -> String { ClusterNode::name(it) }
    fn set_peer_handler(it: &ClusterNode, peer_handler: Arc<dyn PeerHandler>) { ClusterNode::set_peer_handler(it, peer_handler) }
    fn set_status_source(it: &ClusterNode, status_source: Arc<dyn StatusSource>) { ClusterNode::set_status_source(it, status_source) }
    fn cluster(it: &ClusterNode) -> (String, u64) { ClusterNode::cluster(it) }
    fn reload_certificates(it: &ClusterNode) -> std::io::Result<()> { ClusterNode::reload_certificates(it) }
    fn certificate_trouble(it: &ClusterNode) -> Option<String> { ClusterNode::certificate_trouble(it) }
    async fn peer_statuses(it: &ClusterNode) -> BTreeMap<u64, Option<Vec<u8>>> { spawnable(ClusterNode::peer_statuses(it)).await }
    async fn add_voter(it: &ClusterNode, id: u64, address: &str, is_witness: bool) -> std::io::Result<()> { spawnable(ClusterNode::add_voter(it, id, address, is_witness)).await }
    async fn remove_voter(it: &ClusterNode, id: u64) -> std::io::Result<()> { spawnable(ClusterNode::remove_voter(it, id)).await }
    fn allows(it: &ClusterNode, level: u32) -> bool { ClusterNode::allows(it, level) }
    async fn raise(it: &ClusterNode, level: u32) -> std::io::Result<u32> { spawnable(ClusterNode::raise(it, level)).await }
    async fn transfer_leadership_to(it: &ClusterNode, name: &str) { spawnable(ClusterNode::transfer_leadership_to(it, name)).await }
    fn was_connected_to(it: &ClusterNode, id: u64) -> bool { ClusterNode::was_connected_to(it, id) }
    fn lost_peer_within(it: &ClusterNode, time: Duration) -> bool { ClusterNode::lost_peer_within(it, time) }
    fn watch(it: &ClusterNode) -> Watch { ClusterNode::watch(it) }
    fn status(it: &ClusterNode) -> VoterView { ClusterNode::status(it) }
    fn failed(it: &ClusterNode) -> tokio::sync::watch::Receiver<Option<String>> { ClusterNode::failed(it) }
    fn send_within(it: &ClusterNode, to: &str, message: Vec<u8>, within: Duration) -> BoxFuture<'static, Result<Vec<u8>, String>> { ClusterNode::send_within(it, to, message, within) }
    async fn stop(it: &ClusterNode) { spawnable(ClusterNode::stop(it)).await }
    fn traits(it: ClusterNode) -> impl lyncpin::store::peers::Peers + LocalVoter + Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: ClusterNodeError) { match it {
        ClusterNodeError::Start(field0) => { let _: (lyncpin_cluster::node::StartError,) = (field0,); }
        ClusterNodeError::Threads(field0) => { let _: (Error,) = (field0,); }
        ClusterNodeError::Certificates(field0) => { let _: (Error,) = (field0,); }
        ClusterNodeError::NotAVoter => {}
        ClusterNodeError::Join(field0) => { let _: (CommitError,) = (field0,); }
    } }
    fn other_path(it: lyncpin::store::pair::PairError) -> ClusterNodeError { it }
    fn traits(it: ClusterNodeError) -> impl From<CommitError> + From<lyncpin_cluster::node::StartError> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = { fn constant() { let _: u64 = const { lyncpin::store::cluster_node::SEND_TIMEOUT_MS }; } };
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: StatusSource { it }
    fn as_object<This>(it: &This) -> &dyn StatusSource where This: StatusSource { it }
    fn status<This>(it: &This) -> Vec<u8> where This: StatusSource { <This as StatusSource>::status(it) }
    struct Least<Own>(Own);
    impl<Own> StatusSource for Least<Own> where Self: Send + Sync + 'static {
        fn status(self: &Self) -> Vec<u8> { any() }
    }
    fn other_path(it: impl lyncpin::store::pair::Voice) -> impl lyncpin::store::cluster_node::StatusSource { it }
};
use lyncpin::store::cluster_node::certificates as _;
const _: () = { fn check(cluster: &Cluster) -> Result<(), ClusterNodeError> { lyncpin::store::cluster_node::certificates::check(cluster) } };
use lyncpin::store::cluster_node::exit_watch as _;
const _: () = {
    async fn send_after(it: &ExitNotice, ended: impl Future<Output = bool>) -> Result<(), ClusterNodeError> { ExitNotice::send_after(it, ended).await }
    fn traits<'de>(it: ExitNotice) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::store::cluster_node::recovery as _;
const _: () = {
    fn other_path(it: lyncpin::store::pair::recovery::Survey) -> lyncpin::store::cluster_node::recovery::Survey { it }
    fn name(it: &lyncpin::store::cluster_node::recovery::Survey) -> String { lyncpin::store::cluster_node::recovery::Survey::name(it) }
    fn epoch(it: &lyncpin::store::cluster_node::recovery::Survey) -> u64 { lyncpin::store::cluster_node::recovery::Survey::epoch(it) }
    fn committed(it: &lyncpin::store::cluster_node::recovery::Survey) -> Option<u64> { lyncpin::store::cluster_node::recovery::Survey::committed(it) }
    fn last(it: &lyncpin::store::cluster_node::recovery::Survey) -> Option<u64> { lyncpin::store::cluster_node::recovery::Survey::last(it) }
    fn others(it: &lyncpin::store::cluster_node::recovery::Survey) -> BTreeMap<String, String> { lyncpin::store::cluster_node::recovery::Survey::others(it) }
    fn sessions(it: &lyncpin::store::cluster_node::recovery::Survey) -> usize { lyncpin::store::cluster_node::recovery::Survey::sessions(it) }
    fn users(it: &lyncpin::store::cluster_node::recovery::Survey) -> impl Iterator<Item = String> { lyncpin::store::cluster_node::recovery::Survey::users(it) }
    fn traits(it: lyncpin::store::cluster_node::recovery::Survey) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn recover(folder: &Path, survey: &lyncpin::store::cluster_node::recovery::Survey) -> Result<(u64, PathBuf), RecoverError> { spawnable(lyncpin::store::cluster_node::recovery::recover(folder, survey)).await }
    async fn recover_2(folder: &Path, survey: &lyncpin::store::cluster_node::recovery::Survey) -> Result<(u64, PathBuf), RecoverError> { spawnable(lyncpin::store::pair::recovery::recover(folder, survey)).await }
};
const _: () = {
    async fn survey(folder: &Path) -> Result<lyncpin::store::cluster_node::recovery::Survey, RecoverError> { spawnable(lyncpin::store::cluster_node::recovery::survey(folder)).await }
    async fn survey_2(folder: &Path) -> Result<lyncpin::store::cluster_node::recovery::Survey, RecoverError> { spawnable(lyncpin::store::pair::recovery::survey(folder)).await }
};
use lyncpin::store::lone_store as _;
const _: () = {
    fn open(path: &Path) -> LoneStore { LoneStore::open(path) }
    fn traits(it: LoneStore) -> impl FencedStore + Send + Sync + Unpin { it }
};
use lyncpin::store::pair as _;
use lyncpin::store::pair::recovery as _;
use lyncpin::store::pair_clock as _;
const _: () = { fn traits(it: Compared) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it } };
const _: () = {
    fn new(clock: Clock, wall_ms: impl Fn() -> u64 + Send + Sync + 'static) -> PairClock { PairClock::new(clock, wall_ms) }
    fn clock(it: &PairClock) -> Clock { PairClock::clock(it) }
    fn reading(it: &PairClock) -> lyncpin::store::pair_clock::Reading { PairClock::reading(it) }
    fn compare(it: &PairClock, reading: lyncpin::store::pair_clock::Reading, asked_at: Instant) -> Compared { PairClock::compare(it, reading, asked_at) }
    fn join(it: &PairClock, others: &[Compared], records: &lyncpin::store::Records) -> i64 { PairClock::join(it, others, records) }
    fn leave(it: &PairClock) { PairClock::leave(it) }
    async fn follow(it: &PairClock, others: &[Compared], is_witness: bool) { spawnable(PairClock::follow(it, others, is_witness)).await }
    fn traits(it: PairClock) -> impl Send + Sync + Unpin { it }
};
const _: () = { fn traits<'de>(it: lyncpin::store::pair_clock::Reading) -> impl Serialize + Deserialize<'de> + Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it } };
const _: () = { fn part_of<T, G>(record: &lyncpin_cluster::Record) -> Result<G, lyncpin::store::Unreadable> where T: RecordBody, G: DeserializeOwned { lyncpin::store::part_of::<T, G>(record) } };
use lyncpin::store::peers as _;
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: PeerHandler { it }
    fn as_object<This>(it: &This) -> &dyn PeerHandler where This: PeerHandler { it }
    fn handle<This>(it: &This, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> where This: PeerHandler { <This as PeerHandler>::handle(it, from, message) }
    struct Least<Own>(Own);
    impl<Own> PeerHandler for Least<Own> where Self: Send + Sync + 'static {
        fn handle(self: &Self, _: String, _: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> { any() }
    }
    fn other_path(it: impl lyncpin::store::pair::Ear) -> impl lyncpin::store::peers::PeerHandler { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: lyncpin::store::peers::Peers { it }
    fn as_object<This>(it: &This) -> &dyn lyncpin::store::peers::Peers where This: lyncpin::store::peers::Peers { it }
    fn own_name<This>(it: &This) -> String where This: lyncpin::store::peers::Peers { <This as lyncpin::store::peers::Peers>::own_name(it) }
    fn may_act<This>(it: &This) -> bool where This: lyncpin::store::peers::Peers { <This as lyncpin::store::peers::Peers>::may_act(it) }
    fn other_data_nodes<This>(it: &This) -> Vec<String> where This: lyncpin::store::peers::Peers { <This as lyncpin::store::peers::Peers>::other_data_nodes(it) }
    fn send<This>(it: &This, to: &str, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> where This: lyncpin::store::peers::Peers { <This as lyncpin::store::peers::Peers>::send(it, to, message) }
    fn last_contact<This>(it: &This, lost: Incarnation) -> Option<Instant> where This: lyncpin::store::peers::Peers { <This as lyncpin::store::peers::Peers>::last_contact(it, lost) }
    struct Least<Own>(Own);
    impl<Own> lyncpin::store::peers::Peers for Least<Own> where Self: Send + Sync + 'static {
        fn own_name(self: &Self) -> String { any() }
        fn may_act(self: &Self) -> bool { any() }
        fn other_data_nodes(self: &Self) -> Vec<String> { any() }
        fn send(self: &Self, _: &str, _: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> { any() }
        fn last_contact(self: &Self, _: Incarnation) -> Option<Instant> { any() }
    }
};
use lyncpin::store::site as _;
const _: () = {
    fn variants<T>(it: Edit<T>) { match it {
        Edit::Keep => {}
        Edit::Put(field0) => { let _: (T,) = (field0,); }
        Edit::Remove => {}
    } }
    fn traits<T>(it: Edit<T>) -> impl Clone where T: Clone { it }
    fn traits_2<T>(it: Edit<T>) -> impl Eq where T: Eq { it }
    fn traits_3<T>(it: Edit<T>) -> impl PartialEq where T: PartialEq { it }
    fn traits_4<T>(it: Edit<T>) -> impl Debug where T: Debug { it }
    fn traits_5<T>(it: Edit<T>) -> impl Send where T: Send { it }
    fn traits_6<T>(it: Edit<T>) -> impl Sync where T: Sync { it }
    fn traits_7<T>(it: Edit<T>) -> impl Unpin where T: Unpin { it }
    fn traits_8<T>(it: Edit<T>) -> impl RefUnwindSafe where T: RefUnwindSafe { it }
    fn traits_9<T>(it: Edit<T>) -> impl UnwindSafe where T: UnwindSafe { it }
};
const _: () = {
    fn variants<E>(it: EditError<E>) { match it {
        EditError::Rejected(field0) => { let _: (E,) = (field0,); }
        EditError::Unreadable(field0) => { let _: (lyncpin::store::Unreadable,) = (field0,); }
        EditError::Store(field0) => { let _: (CommitRefused,) = (field0,); }
    } }
    fn traits<E>(it: EditError<E>) -> impl From<CommitRefused> + From<lyncpin::store::Unreadable> { it }
    fn traits_2<E>(it: EditError<E>) -> impl Debug where E: Debug { it }
    fn traits_3<E>(it: EditError<E>) -> impl Display where E: Display { it }
    fn traits_4<E>(it: EditError<E>) -> impl Send where E: Send { it }
    fn traits_5<E>(it: EditError<E>) -> impl Sync where E: Sync { it }
    fn traits_6<E>(it: EditError<E>) -> impl Unpin where E: Unpin { it }
    fn traits_7<E>(it: EditError<E>) -> impl std::error::Error where EditError<E>: Debug + Display { it }
};
use lyncpin::store::voter as _;
const _: () = {
    fn name<This>(it: &This) -> String where This: LocalVoter { <This as LocalVoter>::name(it) }
    fn replica<'this, This>(it: &'this This) -> &'this Replica where This: LocalVoter { <This as LocalVoter>::replica(it) }
    fn join<This>(it: &This) -> impl Future<Output = Result<lyncpin::store::Records, CommitRefused>> where This: LocalVoter { <This as LocalVoter>::join(it) }
    fn is_needed_for_quorum<This>(it: &This) -> bool where This: LocalVoter { <This as LocalVoter>::is_needed_for_quorum(it) }
    fn set_time<This>(it: &This, argument1: &lyncpin::store::Records) -> impl Future<Output = i64> where This: LocalVoter { <This as LocalVoter>::set_time(it, argument1) }
    fn keep_time<This>(it: &This) where This: LocalVoter { <This as LocalVoter>::keep_time(it) }
    struct Least<Own>(Own);
    impl<Own> LocalVoter for Least<Own> {
        fn name(self: &Self) -> String { any() }
        fn replica(self: &Self) -> &Replica { any() }
        fn join(self: &Self) -> impl Future<Output = Result<lyncpin::store::Records, CommitRefused>> { std::future::pending() }
    }
    struct Most<Own>(Own);
    impl<Own> LocalVoter for Most<Own> {
        fn name(self: &Self) -> String { any() }
        fn replica(self: &Self) -> &Replica { any() }
        fn join(self: &Self) -> impl Future<Output = Result<lyncpin::store::Records, CommitRefused>> { std::future::pending() }
        fn is_needed_for_quorum(self: &Self) -> bool { any() }
        fn set_time(self: &Self, _: &lyncpin::store::Records) -> impl Future<Output = i64> { std::future::pending() }
        fn keep_time(self: &Self) { any() }
    }
};
use lyncpin::supervision as _;
use lyncpin::supervision::child as _;
const _: () = {
    fn other_path(it: lyncpin::actor::child::Life) -> ChildHandle { it }
    fn begin_input(it: &ChildHandle, fingerprint: u64) { ChildHandle::begin_input(it, fingerprint) }
    fn end_input(it: &ChildHandle) { ChildHandle::end_input(it) }
    fn fail(it: &ChildHandle) { ChildHandle::fail(it) }
    fn traits(it: ChildHandle) -> impl Clone + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Exit) { match it {
        Exit::Normal => {}
        Exit::Failed => {}
        Exit::Panicked => {}
        Exit::Killed => {}
    } }
    fn other_path(it: lyncpin::actor::child::Exit) -> Exit { it }
    fn traits(it: Exit) -> impl Clone + Eq + PartialEq + From<()> + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::supervision::child::Order) { match it {
        lyncpin::supervision::child::Order::Stop => {}
        lyncpin::supervision::child::Order::Probe(field0) => { let _: (ProbeReply,) = (field0,); }
    } }
    fn other_path(it: lyncpin::actor::child::Order) -> lyncpin::supervision::child::Order { it }
    fn traits(it: lyncpin::supervision::child::Order) -> impl actix::Message<Result = ()> + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::child::Answer) -> ProbeReply { it }
    fn traits(it: ProbeReply) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::child::Birth) -> Starter { it }
    fn parked<'this>(it: &'this Starter) -> &'this Arc<[u64]> { Starter::parked(it) }
    fn ignore(it: Starter) { Starter::ignore(it) }
    fn actor<A, F>(it: Starter, build: F) -> Addr<A> where A: Actor<Context = actix::Context<A>> + Handler<lyncpin::supervision::child::Order>, F: FnOnce(&mut actix::Context<A>, ChildHandle) -> A { Starter::actor::<A, F>(it, build) }
    fn local_task<F>(it: Starter, task: impl FnOnce(StopSignal, ChildHandle) -> F) where F: Future<Output = Exit> + 'static { Starter::local_task::<F>(it, task) }
    fn traits(it: Starter) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::child::StopSignal) -> StopSignal { it }
    async fn stopped(it: &mut StopSignal) { spawnable(StopSignal::stopped(it)).await }
    fn new() -> (tokio::sync::watch::Sender<bool>, StopSignal) { StopSignal::new() }
    fn traits(it: StopSignal) -> impl Clone + Debug + Send + Sync + Unpin { it }
};
use lyncpin::supervision::dynamic as _;
const _: () = {
    fn variants<K>(it: DynamicEvent<K>) { match it {
        DynamicEvent::Exited { key, exit } => { let _: (K, Exit) = (key, exit); }
        DynamicEvent::GivenUp { key, exit } => { let _: (K, Exit) = (key, exit); }
        DynamicEvent::Parked { key, input } => { let _: (K, u64) = (key, input); }
        DynamicEvent::ExecutorHung { executor } => { let _: (usize,) = (executor,); }
        DynamicEvent::StillRunning { children } => { let _: (usize,) = (children,); }
    } }
    fn other_path<K>(it: lyncpin::actor::dynamic::Happening<K>) -> DynamicEvent<K> { it }
    fn traits<K>(it: DynamicEvent<K>) -> impl Clone where K: Clone { it }
    fn traits_2<K>(it: DynamicEvent<K>) -> impl Eq where K: Eq { it }
    fn traits_3<K>(it: DynamicEvent<K>) -> impl PartialEq where K: PartialEq { it }
    fn traits_4<K>(it: DynamicEvent<K>) -> impl Debug where K: Debug { it }
    fn traits_5<K>(it: DynamicEvent<K>) -> impl Send where K: Send { it }
    fn traits_6<K>(it: DynamicEvent<K>) -> impl Sync where K: Sync { it }
    fn traits_7<K>(it: DynamicEvent<K>) -> impl Unpin where K: Unpin { it }
    fn traits_8<K>(it: DynamicEvent<K>) -> impl RefUnwindSafe where K: RefUnwindSafe { it }
    fn traits_9<K>(it: DynamicEvent<K>) -> impl UnwindSafe where K: UnwindSafe { it }
};
const _: () = {
    fn other_path<K>(it: lyncpin::actor::dynamic::DynamicSupervisor<K>) -> DynamicSupervisor<K> { it }
    fn new<K>(plan: lyncpin::supervision::dynamic::Plan<K>) -> DynamicSupervisor<K> where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::new(plan) }
    fn start<K>(it: &DynamicSupervisor<K>, key: K) -> Result<(), NotStarted> where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::start(it, key) }
    fn stop<K>(it: &DynamicSupervisor<K>, key: &K) -> bool where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::stop(it, key) }
    fn kill<K>(it: &DynamicSupervisor<K>, key: &K) -> bool where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::kill(it, key) }
    fn children_count<K>(it: &DynamicSupervisor<K>) -> usize where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::children_count(it) }
    fn parked<K>(it: &DynamicSupervisor<K>) -> Vec<(K, u64)> where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::parked(it) }
    async fn run<K>(it: DynamicSupervisor<K>, stop: StopSignal) -> Ended where K: lyncpin::supervision::dynamic::Key { <DynamicSupervisor<K>>::run(it, stop).await }
    fn traits<K>(it: DynamicSupervisor<K>) -> impl Clone + Unpin { it }
    fn traits_2<K>(it: DynamicSupervisor<K>) -> impl Send + Sync where K: Send { it }
};
const _: () = {
    fn variants(it: Executor) { match it {
        Executor::Local => {}
        Executor::Arbiter(field0) => { let _: (ArbiterHandle,) = (field0,); }
    } }
    fn other_path(it: lyncpin::actor::dynamic::Place) -> Executor { it }
    fn traits(it: Executor) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Clone + Ord + Hash + Send + 'static where This: lyncpin::supervision::dynamic::Key { it }
    fn other_path(it: impl lyncpin::actor::dynamic::Key) -> impl lyncpin::supervision::dynamic::Key { it }
    fn traits<K>(it: K) -> impl lyncpin::supervision::dynamic::Key where K: Clone + Ord + Hash + Send + 'static { it }
};
const _: () = {
    fn variants(it: NotStarted) { match it {
        NotStarted::Exists => {}
        NotStarted::Full => {}
        NotStarted::Stopping => {}
    } }
    fn other_path(it: lyncpin::actor::dynamic::NotStarted) -> NotStarted { it }
    fn traits(it: NotStarted) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields<K>(it: lyncpin::supervision::dynamic::Plan<K>) { let lyncpin::supervision::dynamic::Plan { restart, intensity, backoff, children_max, stop_timeout_ms, probe_every_ms, .. } = it; let _: (Restart, Intensity, Backoff, usize, u64, u64) = (restart, intensity, backoff, children_max, stop_timeout_ms, probe_every_ms); }
    fn other_path<K>(it: lyncpin::actor::dynamic::Plan<K>) -> lyncpin::supervision::dynamic::Plan<K> { it }
    fn new<K>(factory: impl Fn(&K, Starter) + Send + Sync + 'static) -> lyncpin::supervision::dynamic::Plan<K> where K: lyncpin::supervision::dynamic::Key { <lyncpin::supervision::dynamic::Plan<K>>::new(factory) }
    fn executors<K>(it: lyncpin::supervision::dynamic::Plan<K>, executors: Vec<Executor>) -> lyncpin::supervision::dynamic::Plan<K> where K: lyncpin::supervision::dynamic::Key { <lyncpin::supervision::dynamic::Plan<K>>::executors(it, executors) }
    fn on<K>(it: lyncpin::supervision::dynamic::Plan<K>, on: impl Fn(&DynamicEvent<K>) + Send + Sync + 'static) -> lyncpin::supervision::dynamic::Plan<K> where K: lyncpin::supervision::dynamic::Key { <lyncpin::supervision::dynamic::Plan<K>>::on(it, on) }
    fn traits<K>(it: lyncpin::supervision::dynamic::Plan<K>) -> impl Send + Sync + Unpin { it }
    fn traits_2<K>(it: lyncpin::supervision::dynamic::Plan<K>) -> impl Clone where K: Clone { it }
};
use lyncpin::supervision::intensity as _;
const _: () = {
    fn fields(it: Intensity) { let Intensity { restarts_max, period_ms } = it; let _: (u32, u64) = (restarts_max, period_ms); }
    fn other_path(it: lyncpin::actor::intensity::Intensity) -> Intensity { it }
    fn traits(it: Intensity) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::intensity::Window) -> Window { it }
    fn admit(it: &mut Window, now: Instant, intensity: Intensity) -> Option<u32> { Window::admit(it, now, intensity) }
    fn is_quiet(it: &Window, now: Instant, intensity: Intensity) -> bool { Window::is_quiet(it, now, intensity) }
    fn traits(it: Window) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::supervision::poison as _;
const _: () = {
    fn other_path<K>(it: lyncpin::actor::poison::Poison<K>) -> Poison<K> { it }
    fn CRASHES_MAX<K>() where K: Ord + Clone { let _: u32 = const { <Poison<K>>::CRASHES_MAX }; }
    fn COUNTED_MAX<K>() where K: Ord + Clone { let _: usize = const { <Poison<K>>::COUNTED_MAX }; }
    fn PARKED_MAX<K>() where K: Ord + Clone { let _: usize = const { <Poison<K>>::PARKED_MAX }; }
    fn crashed<K>(it: &mut Poison<K>, key: &K, input: u64) -> bool where K: Ord + Clone { <Poison<K>>::crashed(it, key, input) }
    fn parked<K>(it: &Poison<K>, key: &K) -> Arc<[u64]> where K: Ord + Clone { <Poison<K>>::parked(it, key) }
    fn list<'this, K>(it: &'this Poison<K>) -> impl Iterator<Item = &'this (K, u64)> where K: Ord + Clone { <Poison<K>>::list(it) }
    fn forget<K>(it: &mut Poison<K>, key: &K) where K: Ord + Clone { <Poison<K>>::forget(it, key) }
    fn traits<K>(it: Poison<K>) -> impl Default { it }
    fn traits_2<K>(it: Poison<K>) -> impl Debug where K: Debug { it }
    fn traits_3<K>(it: Poison<K>) -> impl Send where K: Send { it }
    fn traits_4<K>(it: Poison<K>) -> impl Sync where K: Sync { it }
    fn traits_5<K>(it: Poison<K>) -> impl Unpin where K: Unpin { it }
    fn traits_6<K>(it: Poison<K>) -> impl RefUnwindSafe where K: RefUnwindSafe { it }
    fn traits_7<K>(it: Poison<K>) -> impl UnwindSafe where K: RefUnwindSafe + UnwindSafe { it }
};
use lyncpin::supervision::running as _;
const _: () = {
    fn other_path(it: lyncpin::actor::tree::Tree) -> RunningSupervisor { it }
    async fn run(it: RunningSupervisor, stop: StopSignal) -> Ended { RunningSupervisor::run(it, stop).await }
    fn traits(it: RunningSupervisor) -> impl Unpin { it }
};
use lyncpin::supervision::spec as _;
const _: () = {
    fn other_path(it: lyncpin::actor::spec::ChildSpec) -> ChildSpec { it }
    fn supervisor(id: &'static str, supervisor: impl FnMut() -> Supervisor + 'static) -> ChildSpec { ChildSpec::supervisor(id, supervisor) }
    fn new<F, S>(id: &'static str, factory: F) -> ChildSpec where F: FnMut(Starter) -> S + 'static, S: Future<Output = Result<(), StartFailed>> + 'static { ChildSpec::new::<F, S>(id, factory) }
    fn restart(it: ChildSpec, restart: Restart) -> ChildSpec { ChildSpec::restart(it, restart) }
    fn start_timeout_ms(it: ChildSpec, start_timeout_ms: u64) -> ChildSpec { ChildSpec::start_timeout_ms(it, start_timeout_ms) }
    fn stop_timeout_ms(it: ChildSpec, stop_timeout_ms: u64) -> ChildSpec { ChildSpec::stop_timeout_ms(it, stop_timeout_ms) }
    fn probe_every_ms(it: ChildSpec, probe_every_ms: u64) -> ChildSpec { ChildSpec::probe_every_ms(it, probe_every_ms) }
    fn traits(it: ChildSpec) -> impl Unpin { it }
};
const _: () = {
    fn variants(it: Restart) { match it {
        Restart::Permanent => {}
        Restart::Transient => {}
        Restart::Temporary => {}
    } }
    fn other_path(it: lyncpin::actor::spec::Restart) -> Restart { it }
    fn traits(it: Restart) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: StartFailed) { match it {
        StartFailed::Because(field0) => { let _: (Box<dyn std::error::Error + Send + Sync>,) = (field0,); }
        StartFailed::Panicked => {}
        StartFailed::TimedOut => {}
    } }
    fn other_path(it: lyncpin::actor::spec::StartFailed) -> StartFailed { it }
    fn because(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> StartFailed { StartFailed::because(error) }
    fn traits(it: StartFailed) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
use lyncpin::supervision::supervisor as _;
const _: () = {
    fn variants(it: Ended) { match it {
        Ended::Stopped => {}
        Ended::Escalated => {}
    } }
    fn other_path(it: lyncpin::actor::supervisor::Ended) -> Ended { it }
    fn traits(it: Ended) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Strategy) { match it {
        Strategy::OneForOne => {}
        Strategy::RestForOne => {}
        Strategy::OneForAll => {}
    } }
    fn other_path(it: lyncpin::actor::supervisor::Strategy) -> Strategy { it }
    fn traits(it: Strategy) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::actor::supervisor::Supervisor) -> Supervisor { it }
    async fn start(it: Supervisor) -> Result<RunningSupervisor, SupervisorNotStarted> { Supervisor::start(it).await }
    fn new(strategy: Strategy) -> Supervisor { Supervisor::new(strategy) }
    fn intensity(it: Supervisor, intensity: Intensity) -> Supervisor { Supervisor::intensity(it, intensity) }
    fn backoff(it: Supervisor, backoff: Backoff) -> Supervisor { Supervisor::backoff(it, backoff) }
    fn child(it: Supervisor, spec: ChildSpec) -> Supervisor { Supervisor::child(it, spec) }
    fn on(it: Supervisor, on: impl Fn(SupervisorEvent) + Send + Sync + 'static) -> Supervisor { Supervisor::on(it, on) }
    fn traits(it: Supervisor) -> impl Unpin { it }
};
const _: () = {
    fn variants(it: SupervisorEvent) { match it {
        SupervisorEvent::Started { child } => { let _: (&'static str,) = (child,); }
        SupervisorEvent::Exited { child, exit } => { let _: (&'static str, Exit) = (child, exit); }
        SupervisorEvent::StartFailed { child } => { let _: (&'static str,) = (child,); }
        SupervisorEvent::RestartIn { child, delay_ms } => { let _: (&'static str, u64) = (child, delay_ms); }
        SupervisorEvent::Stopped { child, was_killed } => { let _: (&'static str, bool) = (child, was_killed); }
        SupervisorEvent::Hung { child } => { let _: (&'static str,) = (child,); }
        SupervisorEvent::Escalated { child } => { let _: (&'static str,) = (child,); }
    } }
    fn other_path(it: lyncpin::actor::supervisor::Happening) -> SupervisorEvent { it }
    fn traits(it: SupervisorEvent) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SupervisorNotStarted) { let SupervisorNotStarted { child, why } = it; let _: (&'static str, StartFailed) = (child, why); }
    fn other_path(it: lyncpin::actor::supervisor::TreeFailed) -> SupervisorNotStarted { it }
    fn traits(it: SupervisorNotStarted) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
use lyncpin::telemetry as _;
const _: () = {
    fn fields(it: lyncpin::telemetry::Counters) { let lyncpin::telemetry::Counters { requests, responses, events, .. } = it; let _: (AtomicU64, AtomicU64, AtomicU64) = (requests, responses, events); }
    fn count(it: &lyncpin::telemetry::Counters, group: &'static str, name: &'static str) { lyncpin::telemetry::Counters::count(it, group, name) }
    fn add(it: &lyncpin::telemetry::Counters, group: &'static str, name: &'static str, count: u64) { lyncpin::telemetry::Counters::add(it, group, name, count) }
    fn value(it: &lyncpin::telemetry::Counters, group: &'static str, name: &'static str) -> u64 { lyncpin::telemetry::Counters::value(it, group, name) }
    fn count_service(it: &lyncpin::telemetry::Counters, service: &'static str, outcome: &'static str) { lyncpin::telemetry::Counters::count_service(it, service, outcome) }
    fn services(it: &lyncpin::telemetry::Counters) -> Vec<(&'static str, &'static str, u64)> { lyncpin::telemetry::Counters::services(it) }
    fn snapshot(it: &lyncpin::telemetry::Counters) -> Vec<(&'static str, &'static str, u64)> { lyncpin::telemetry::Counters::snapshot(it) }
    fn traits(it: lyncpin::telemetry::Counters) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
use lyncpin::trace as _;
const _: () = {
    fn begin<W>(out: W) -> std::io::Result<Capture<W>> where W: Write { <Capture<W>>::begin(out) }
    fn take<W>(it: &mut Capture<W>, line: &Line) -> std::io::Result<()> where W: Write { <Capture<W>>::take(it, line) }
    fn traits<W>(it: Capture<W>) -> impl Send where W: Send { it }
    fn traits_2<W>(it: Capture<W>) -> impl Sync where W: Sync { it }
    fn traits_3<W>(it: Capture<W>) -> impl Unpin where W: Unpin { it }
    fn traits_4<W>(it: Capture<W>) -> impl RefUnwindSafe where W: RefUnwindSafe { it }
    fn traits_5<W>(it: Capture<W>) -> impl UnwindSafe where W: UnwindSafe { it }
};
const _: () = {
    fn start(target: (String, u16), agent: u32, shows_numbers: bool) -> std::io::Result<Collector> { Collector::start(target, agent, shows_numbers) }
    fn lost(it: &Collector) -> u64 { Collector::lost(it) }
    fn traits(it: Collector) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Ends) { let Ends { flow, local, peer, is_secure } = it; let _: (u64, Option<SocketAddr>, SocketAddr, bool) = (flow, local, peer, is_secure); }
    fn traits(it: Ends) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::trace::Filter) { let lyncpin::trace::Filter { users, devices, .. } = it; let _: (Vec<String>, Vec<String>) = (users, devices); }
    fn other_path(it: lyncpin::trace::Whom) -> lyncpin::trace::Filter { it }
    fn new(users: impl IntoIterator<Item = String>, devices: impl IntoIterator<Item = String>) -> lyncpin::trace::Filter { lyncpin::trace::Filter::new(users, devices) }
    fn has(it: &lyncpin::trace::Filter, user: &str, device: &str) -> bool { lyncpin::trace::Filter::has(it, user, device) }
    fn meet(it: &lyncpin::trace::Filter, session: SessionId) { lyncpin::trace::Filter::meet(it, session) }
    fn traits(it: lyncpin::trace::Filter) -> impl Default + Debug + Send + Sync + Unpin + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Line) { let Line { at_us, what } = it; let _: (u64, lyncpin::trace::What) = (at_us, what); }
    fn traits<'de>(it: Line) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::trace::TRACE_LINES_MAX }; } };
const _: () = {
    fn new(traces_max: usize, collector: Option<Collector>) -> lyncpin::trace::Tap { lyncpin::trace::Tap::new(traces_max, collector) }
    fn is_open(it: &lyncpin::trace::Tap) -> bool { lyncpin::trace::Tap::is_open(it) }
    fn traces(it: &lyncpin::trace::Tap) -> usize { lyncpin::trace::Tap::traces(it) }
    fn lost(it: &lyncpin::trace::Tap) -> u64 { lyncpin::trace::Tap::lost(it) }
    fn begin(it: &Arc<lyncpin::trace::Tap>, whom: lyncpin::trace::Filter, first: lyncpin::trace::What, shows_numbers: bool, length: Duration) -> Result<Tracing, TooMany> { lyncpin::trace::Tap::begin(it, whom, first, shows_numbers, length) }
    fn received(it: &lyncpin::trace::Tap, ends: impl FnOnce() -> Ends, message: &lyncpin::sip::Message) { lyncpin::trace::Tap::received(it, ends, message) }
    fn sent(it: &lyncpin::trace::Tap, ends: impl FnOnce() -> Ends, bytes: &Bytes) { lyncpin::trace::Tap::sent(it, ends, bytes) }
    fn meets(it: &lyncpin::trace::Tap, session: &SessionId, user: &str, device: &str) { lyncpin::trace::Tap::meets(it, session, user, device) }
    fn cti(it: &lyncpin::trace::Tap, direction: Way, link: &str, session: &SessionId, what: impl FnOnce() -> (String, Vec<u8>)) { lyncpin::trace::Tap::cti(it, direction, link, session, what) }
    fn traits(it: lyncpin::trace::Tap) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: TooMany) { let TooMany { traces_max } = it; let _: (usize,) = (traces_max,); }
    fn traits(it: TooMany) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn next(it: &mut Tracing) -> Option<Line> { spawnable(Tracing::next(it)).await }
    fn traits(it: Tracing) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Way) { match it {
        Way::In => {}
        Way::Out => {}
    } }
    fn traits<'de>(it: Way) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::trace::What) { match it {
        lyncpin::trace::What::Begun { node, users, devices, served_by, shows_numbers, ends_in_s } => { let _: (String, Vec<String>, Vec<String>, Vec<String>, bool, u64) = (node, users, devices, served_by, shows_numbers, ends_in_s); }
        lyncpin::trace::What::Sip { way, flow, local, peer, is_secure, summary, text } => { let _: (Way, u64, Option<SocketAddr>, SocketAddr, bool, String, String) = (way, flow, local, peer, is_secure, summary, text); }
        lyncpin::trace::What::Cti { way, link, summary, text } => { let _: (Way, String, String, String) = (way, link, summary, text); }
        lyncpin::trace::What::Lost { count } => { let _: (u64,) = (count,); }
        lyncpin::trace::What::Ended { why } => { let _: (String,) = (why,); }
    } }
    fn traits<'de>(it: lyncpin::trace::What) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn masked(number: &str) -> String { lyncpin::trace::masked(number) } };
const _: () = { fn masked_head(head: &str) -> String { lyncpin::trace::masked_head(head) } };
const _: () = { fn masked_xml(xml: &str) -> String { lyncpin::trace::masked_xml(xml) } };
const _: () = { fn packet(at_us: u64, direction: Way, ends: &Ends, agent: u32, call_id: &str, text: &[u8]) -> Option<Vec<u8>> { lyncpin::trace::packet(at_us, direction, ends, agent, call_id, text) } };
const _: () = { fn strictly_masked(number: &str) -> String { lyncpin::trace::strictly_masked(number) } };
const _: () = { fn strictly_masked_head(head: &str) -> String { lyncpin::trace::strictly_masked_head(head) } };
use lyncpin::transport as _;
const _: () = {
    fn fields(it: lyncpin::transport::Accepted) { let lyncpin::transport::Accepted { stream, peer } = it; let _: (Stream, Peer) = (stream, peer); }
    fn traits(it: lyncpin::transport::Accepted) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Announced) { match it {
        Announced::Itself => {}
        Announced::Source(field0) => { let _: (SocketAddr,) = (field0,); }
    } }
    fn traits(it: Announced) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: BadName) { match it {
        BadName::Length => {}
        BadName::Wildcard => {}
        BadName::Character => {}
    } }
    fn traits(it: BadName) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: CertificateFacts) { let CertificateFacts { names, not_after_unix_s, purposes } = it; let _: (Vec<String>, i64, _) = (names, not_after_unix_s, purposes); }
    fn of_file(path: &Path) -> Result<CertificateFacts, TlsError> { CertificateFacts::of_file(path) }
    fn parse(der: &[u8]) -> Option<CertificateFacts> { CertificateFacts::parse(der) }
    fn traits(it: CertificateFacts) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ClientCertificates) { match it {
        ClientCertificates::NotAsked => {}
        ClientCertificates::Optional => {}
        ClientCertificates::Required => {}
    } }
    fn traits(it: ClientCertificates) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: ClientPurpose) { match it {
        ClientPurpose::ClientAuth => {}
        ClientPurpose::ClientOrServerAuth => {}
    } }
    fn traits(it: ClientPurpose) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(options: ClientTlsOptions) -> Result<ClientTls, TlsError> { ClientTls::new(options) }
    fn traits(it: ClientTls) -> impl TlsClient + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: ClientTlsOptions) { let ClientTlsOptions { authorities, own, server_name, legacy } = it; let _: (PathBuf, Option<(PathBuf, PathBuf)>, Option<String>, bool) = (authorities, own, server_name, legacy); }
    fn traits(it: ClientTlsOptions) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ConnectOptions) { let ConnectOptions { timeout_ms, keepalive_s, discards_unsent } = it; let _: (u64, u64, bool) = (timeout_ms, keepalive_s, discards_unsent); }
    fn traits(it: ConnectOptions) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(options: ConnectOptions, tls: Option<Arc<dyn TlsEngine>>) -> lyncpin::transport::Connector { lyncpin::transport::Connector::new(options, tls) }
    fn to_server(options: ConnectOptions, tls: Option<Arc<dyn TlsClient>>) -> lyncpin::transport::Connector { lyncpin::transport::Connector::to_server(options, tls) }
    async fn connect(it: &lyncpin::transport::Connector, host: &str, port: u16, secure: bool) -> std::io::Result<Stream> { spawnable(lyncpin::transport::Connector::connect(it, host, port, secure)).await }
    async fn connect_in_turn(it: &lyncpin::transport::Connector, host: &str, port: u16, secure: bool, turn: usize) -> std::io::Result<Stream> { spawnable(lyncpin::transport::Connector::connect_in_turn(it, host, port, secure, turn)).await }
    async fn connect_local(it: &lyncpin::transport::Connector, socket: &Path) -> std::io::Result<UnixStream> { spawnable(lyncpin::transport::Connector::connect_local(it, socket)).await }
    fn traits(it: lyncpin::transport::Connector) -> impl Clone + Default + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Copies) { let Copies { last_good, name } = it; let _: (LastGood, &'static str) = (last_good, name); }
    fn traits(it: Copies) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn accepted(it: &lyncpin::transport::Counters) -> u64 { lyncpin::transport::Counters::accepted(it) }
    fn accept_failed(it: &lyncpin::transport::Counters) -> u64 { lyncpin::transport::Counters::accept_failed(it) }
    fn refused(it: &lyncpin::transport::Counters, reason: Refused) -> u64 { lyncpin::transport::Counters::refused(it, reason) }
    fn refused_total(it: &lyncpin::transport::Counters) -> u64 { lyncpin::transport::Counters::refused_total(it) }
    fn traits(it: lyncpin::transport::Counters) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: FileForm) { match it {
        FileForm::DerCertificate => {}
        FileForm::DerKey => {}
        FileForm::Pfx => {}
        FileForm::Pkcs7 { is_binary } => { let _: (bool,) = (is_binary,); }
        FileForm::EncryptedKey => {}
        FileForm::Request => {}
        FileForm::KeyOnly => {}
        FileForm::CertificateOnly => {}
    } }
    fn remedy(it: FileForm, path: &Path) -> String { FileForm::remedy(it, path) }
    fn traits(it: FileForm) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(files: TlsFiles, copies: Option<Copies>, make: impl Fn(TlsFiles) -> Result<Arc<dyn TlsEngine>, TlsError> + Send + Sync + 'static) -> Result<KeptEngine, TlsError> { KeptEngine::new(files, copies, make) }
    fn trouble(it: &KeptEngine) -> Option<Arc<String>> { KeptEngine::trouble(it) }
    fn facts(it: &KeptEngine) -> Option<CertificateFacts> { KeptEngine::facts(it) }
    fn traits(it: KeptEngine) -> impl TlsClient + TlsEngine + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: ListenOptions) { let ListenOptions { address, peers_allowed, balancers, handshake_timeout_ms, handshakes_pending_max, handshake_grace_ms, connections_per_peer_max, connections_max, keepalive_s, backlog_max, accepted_queue_max, spare_descriptors } = it; let _: (SocketAddr, Vec<lyncpin::config::Network>, Vec<IpAddr>, u64, usize, u64, usize, usize, u64, u32, usize, usize) = (address, peers_allowed, balancers, handshake_timeout_ms, handshakes_pending_max, handshake_grace_ms, connections_per_peer_max, connections_max, keepalive_s, backlog_max, accepted_queue_max, spare_descriptors); }
    fn new(address: SocketAddr) -> ListenOptions { ListenOptions::new(address) }
    fn traits(it: ListenOptions) -> impl Clone + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn bind(options: ListenOptions, tls: Option<Arc<dyn TlsEngine>>) -> std::io::Result<Listener> { spawnable(Listener::bind(options, tls)).await }
    fn address(it: &Listener) -> SocketAddr { Listener::address(it) }
    async fn accept(it: &mut Listener) -> Option<lyncpin::transport::Accepted> { spawnable(Listener::accept(it)).await }
    fn counters(it: &Listener) -> Arc<lyncpin::transport::Counters> { Listener::counters(it) }
    fn connections(it: &Listener) -> usize { Listener::connections(it) }
    async fn close(it: Listener) { spawnable(Listener::close(it)).await }
    fn traits(it: Listener) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: NamePattern) { match it {
        NamePattern::Any => {}
        NamePattern::Exact(field0) => { let _: (String,) = (field0,); }
        NamePattern::OneLabelBefore(field0) => { let _: (String,) = (field0,); }
    } }
    fn admits(it: &NamePattern, name: &str) -> bool { NamePattern::admits(it, name) }
    fn traits(it: NamePattern) -> impl Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe + FromStr<Err = BadName> { it }
};
const _: () = {
    fn fields(it: OpenFiles) { let OpenFiles { open, open_max } = it; let _: (u64, u64) = (open, open_max); }
    fn now() -> OpenFiles { OpenFiles::now() }
    fn traits(it: OpenFiles) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Peer) { let Peer { address, via, names, secure } = it; let _: (SocketAddr, SocketAddr, Vec<String>, bool) = (address, via, names, secure); }
    fn traits(it: Peer) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u64 = const { lyncpin::transport::RESERVE_MAX }; } };
const _: () = {
    fn variants(it: Refused) { match it {
        Refused::PeerNotTrusted => {}
        Refused::ProxyHeaderMissing => {}
        Refused::ProxyHeaderVersion1 => {}
        Refused::ProxyHeaderMalformed => {}
        Refused::ProxyHeaderUnexpected => {}
        Refused::HandshakeFailed => {}
        Refused::HandshakeTimedOut => {}
        Refused::HandshakeDisplaced => {}
        Refused::ClosedEarly => {}
        Refused::CertificateMissing => {}
        Refused::CertificateExpired => {}
        Refused::CertificateNotYetValid => {}
        Refused::CertificateUnknownIssuer => {}
        Refused::CertificateWrongPurpose => {}
        Refused::CertificateNameNotAllowed => {}
        Refused::CertificateWeakSignature => {}
        Refused::CertificateShortKey => {}
        Refused::CertificateInvalid => {}
        Refused::NoCertificate => {}
        Refused::NoDescriptor => {}
        Refused::TooManyConnectionsOfPeer => {}
        Refused::TooManyConnections => {}
    } }
    fn ALL() { let _: &'static [Refused] = const { Refused::ALL }; }
    fn name(it: Refused) -> &'static str { Refused::name(it) }
    fn traits(it: Refused) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Reloaded) { match it {
        Reloaded::Unchanged => {}
        Reloaded::Changed => {}
    } }
    fn traits(it: Reloaded) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(options: TlsOptions) -> Result<RustlsEngine, TlsError> { RustlsEngine::new(options) }
    fn traits(it: RustlsEngine) -> impl TlsClient + TlsEngine + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Secured) { let Secured { stream, names } = it; let _: (Stream, Vec<String>) = (stream, names); }
    fn traits(it: Secured) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn memory(bytes_max: usize) -> (Stream, Stream) { Stream::memory(bytes_max) }
    fn is_secure(it: &Stream) -> bool { Stream::is_secure(it) }
    fn local_address(it: &Stream) -> Option<SocketAddr> { Stream::local_address(it) }
    fn remote_address(it: &Stream) -> Option<SocketAddr> { Stream::remote_address(it) }
    async fn read_with<T>(it: &mut Stream, take: impl FnMut(&[u8]) -> T) -> std::io::Result<T> { Stream::read_with::<T>(it, take).await }
    fn traits(it: Stream) -> impl From<DuplexStream> + Debug + Send + Sync + Unpin + AsyncRead + AsyncWrite { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Debug + Send + Sync where This: TlsClient { it }
    fn as_object<This>(it: &This) -> &dyn TlsClient where This: TlsClient { it }
    fn connect<'a, This>(it: &'a This, host: &'a str, socket: TcpStream) -> Pin<Box<dyn Future<Output = std::io::Result<Secured>> + Send + 'a>> where This: TlsClient { <This as TlsClient>::connect(it, host, socket) }
    fn reload<This>(it: &This) -> Result<Reloaded, TlsError> where This: TlsClient { <This as TlsClient>::reload(it) }
    struct Least<Own>(Own);
    impl<Own> TlsClient for Least<Own> where Self: Debug + Send + Sync {
        fn connect<'a>(self: &'a Self, _: &'a str, _: TcpStream) -> Pin<Box<dyn Future<Output = std::io::Result<Secured>> + Send + 'a>> { any() }
        fn reload(self: &Self) -> Result<Reloaded, TlsError> { any() }
    }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + TlsClient where This: TlsEngine { it }
    fn as_object<This>(it: &This) -> &dyn TlsEngine where This: TlsEngine { it }
    fn accept<'this, This>(it: &'this This, socket: TcpStream) -> Pin<Box<dyn Future<Output = Result<Secured, TlsRefused>> + Send + 'this>> where This: TlsEngine { <This as TlsEngine>::accept(it, socket) }
    fn certificate<This>(it: &This) -> CertificateFacts where This: TlsEngine { <This as TlsEngine>::certificate(it) }
    struct Least<Own>(Own);
    impl<Own> TlsEngine for Least<Own> where Self: TlsClient {
        fn accept(self: &Self, _: TcpStream) -> Pin<Box<dyn Future<Output = Result<Secured, TlsRefused>> + Send + '_>> { any() }
        fn certificate(self: &Self) -> CertificateFacts { any() }
    }
};
const _: () = {
    fn variants(it: TlsError) { match it {
        TlsError::Read { path, source } => { let _: (PathBuf, Error) = (path, source); }
        TlsError::Form { path, form } => { let _: (PathBuf, FileForm) = (path, form); }
        TlsError::Pem { path, source } => { let _: (PathBuf, rustls::pki_types::pem::Error) = (path, source); }
        TlsError::NoCertificate { path } => { let _: (PathBuf,) = (path,); }
        TlsError::BadCertificate { path } => { let _: (PathBuf,) = (path,); }
        TlsError::NoKey { path } => { let _: (PathBuf,) = (path,); }
        TlsError::NoAuthorities => {}
        TlsError::KeyMismatch => {}
        TlsError::UnsupportedKey => {}
        TlsError::Expired { not_after_unix_s } => { let _: (i64,) = (not_after_unix_s,); }
        TlsError::VersionNeedsLegacy => {}
        TlsError::Rustls(field0) => { let _: (rustls::Error,) = (field0,); }
        #[cfg(feature = "legacy-tls")] TlsError::OpenSsl(_) => {}
    } }
    fn path<'this>(it: &'this TlsError) -> Option<&'this Path> { TlsError::path(it) }
    fn remedy(it: &TlsError, files: &TlsFiles) -> String { TlsError::remedy(it, files) }
    fn traits(it: TlsError) -> impl From<rustls::Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: TlsFiles) { let TlsFiles { certificate, key, authorities } = it; let _: (PathBuf, PathBuf, PathBuf) = (certificate, key, authorities); }
    fn check(it: &TlsFiles) -> Result<(), TlsError> { TlsFiles::check(it) }
    fn traits(it: TlsFiles) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: TlsOptions) { let TlsOptions { files, clients, client_purpose, client_names_allowed, version_min, legacy_ciphers, weak_certificates } = it; let _: (TlsFiles, ClientCertificates, ClientPurpose, Vec<NamePattern>, lyncpin::transport::TlsVersion, Option<String>, bool) = (files, clients, client_purpose, client_names_allowed, version_min, legacy_ciphers, weak_certificates); }
    fn new(files: TlsFiles) -> TlsOptions { TlsOptions::new(files) }
    fn traits(it: TlsOptions) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: TlsRefused) { let TlsRefused { reason, detail } = it; let _: (Refused, Option<Error>) = (reason, detail); }
    fn traits(it: TlsRefused) -> impl From<Refused> + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin::transport::TlsVersion) { match it {
        lyncpin::transport::TlsVersion::Tls10 => {}
        lyncpin::transport::TlsVersion::Tls11 => {}
        lyncpin::transport::TlsVersion::Tls12 => {}
        lyncpin::transport::TlsVersion::Tls13 => {}
    } }
    fn traits(it: lyncpin::transport::TlsVersion) -> impl Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn are_short() -> bool { lyncpin::transport::are_short() } };
const _: () = { fn chain(error: &dyn std::error::Error) -> String { lyncpin::transport::chain(error) } };
const _: () = { fn library_tls(authorities: Option<&Path>) -> Result<Arc<ClientConfig>, TlsError> { lyncpin::transport::library_tls(authorities) } };
const _: () = { fn poll_read_with<R, T>(reader: &mut R, context: &mut Context<'_>, take: impl FnOnce(&[u8]) -> T) -> Poll<std::io::Result<T>> where R: AsyncRead + Unpin { lyncpin::transport::poll_read_with::<R, T>(reader, context, take) } };
const _: () = { fn raise_limit() -> u64 { lyncpin::transport::raise_limit() } };
const _: () = { async fn read_header<R>(reader: &mut R) -> Result<Announced, Refused> where R: AsyncRead + Unpin { lyncpin::transport::read_proxy_header::<R>(reader).await } };
const _: () = { async fn read_with<R, T>(reader: &mut R, take: impl FnMut(&[u8]) -> T) -> std::io::Result<T> where R: AsyncRead + Unpin { lyncpin::transport::read_with::<R, T>(reader, take).await } };
const _: () = { async fn watch(engine: Arc<dyn TlsClient>, period: Duration, report: impl FnMut(Result<(), TlsError>)) { lyncpin::transport::watch(engine, period, report).await } };
use lyncpin::trunk as _;
const _: () = {
    fn variants(it: lyncpin::trunk::Answer) { match it {
        lyncpin::trunk::Answer::Taken => {}
        lyncpin::trunk::Answer::NotMine => {}
        lyncpin::trunk::Answer::NotNow => {}
    } }
    fn traits<'de>(it: lyncpin::trunk::Answer) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: Ask) { let _: Box<dyn Fn(&str, Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>> = it; } };
const _: () = { fn constant() { let _: &'static [u8] = const { lyncpin::trunk::BEGIN }; } };
const _: () = { fn alias(it: lyncpin::trunk::Connect) { let _: Box<dyn Fn(lyncpin::config::TrunkPeer, NextHop) -> BoxFuture<'static, std::io::Result<Stream>>> = it; } };
const _: () = {
    fn fields(it: Moved) { let Moved { moved, stayed, in_set_up } = it; let _: (usize, usize, Vec<String>) = (moved, stayed, in_set_up); }
    fn traits(it: Moved) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin::trunk::Options) { let lyncpin::trunk::Options { config, tcp, tls, connect, answered_in_lync } = it; let _: (lyncpin::config::Trunk, String, String, Box<dyn Fn(lyncpin::config::TrunkPeer, NextHop) -> BoxFuture<'static, std::io::Result<Stream>> + Send + Sync>, Box<dyn Fn(AnsweredInLync) + Send + Sync>) = (config, tcp, tls, connect, answered_in_lync); }
    fn traits(it: lyncpin::trunk::Options) -> impl Send + Sync + Unpin { it }
};
const _: () = { fn constant() { let _: &'static str = const { lyncpin::trunk::PREFIX }; } };
const _: () = {
    fn variants(it: lyncpin::trunk::PeerMessage) { match it {
        lyncpin::trunk::PeerMessage::Received { call, flow, peer } => { let _: (Option<String>, u64, String) = (call, flow, peer); }
        lyncpin::trunk::PeerMessage::Begins { flow, peer } => { let _: (u64, String) = (flow, peer); }
        lyncpin::trunk::PeerMessage::Sent { flow } => { let _: (u64,) = (flow,); }
        lyncpin::trunk::PeerMessage::Take { call, version } => { let _: (String, u64) = (call, version); }
    } }
    fn with(it: lyncpin::trunk::PeerMessage, text: &[u8]) -> Vec<u8> { lyncpin::trunk::PeerMessage::with(it, text) }
    fn read(bytes: &[u8]) -> Result<(lyncpin::trunk::PeerMessage, Bytes), String> { lyncpin::trunk::PeerMessage::read(bytes) }
    fn traits<'de>(it: lyncpin::trunk::PeerMessage) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: PeerState) { let PeerState { name, is_up, why, calls } = it; let _: (String, bool, Option<String>, usize) = (name, is_up, why, calls); }
    fn traits(it: PeerState) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: usize = const { lyncpin::trunk::REQUESTS_MAX }; } };
const _: () = {
    fn fields(it: lyncpin::trunk::Reading) { let lyncpin::trunk::Reading { limits, head_timeout } = it; let _: (lyncpin::sip::stream::Limits, Duration) = (limits, head_timeout); }
    fn traits(it: lyncpin::trunk::Reading) -> impl Clone + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin::trunk::Request) { match it {
        lyncpin::trunk::Request::PeerMessage { peer_message, text, answer } => { let _: (lyncpin::trunk::PeerMessage, Bytes, tokio::sync::oneshot::Sender<lyncpin::trunk::Answer>) = (peer_message, text, answer); }
        lyncpin::trunk::Request::HandOver { successor, done } => { let _: (String, tokio::sync::oneshot::Sender<Moved>) = (successor, done); }
    } }
    fn traits(it: lyncpin::trunk::Request) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::trunk::Setup) { let lyncpin::trunk::Setup { name, records, clock, tap, trunk, rules, tcp, tls, reading, accepted, requests, connect, may_act, is_leaving, others, ask, count, answered_in_lync, state } = it; let _: (String, lyncpin::store::Records, Clock, Arc<lyncpin::trace::Tap>, lyncpin::config::Trunk, Box<dyn Fn() -> Arc<lyncpin::machine::rules::Rules>>, String, String, lyncpin::trunk::Reading, Arc<Mutex<tokio::sync::mpsc::Receiver<lyncpin::transport::Accepted>>>, Arc<Mutex<tokio::sync::mpsc::Receiver<lyncpin::trunk::Request>>>, lyncpin::trunk::Connect, Box<dyn Fn() -> bool>, Box<dyn Fn() -> bool>, Box<dyn Fn() -> Vec<String>>, Ask, Box<dyn Fn(&'static str)>, Box<dyn Fn(AnsweredInLync)>, TrunkState) = (name, records, clock, tap, trunk, rules, tcp, tls, reading, accepted, requests, connect, may_act, is_leaving, others, ask, count, answered_in_lync, state); }
    fn traits(it: lyncpin::trunk::Setup) -> impl Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin::trunk::State) { let lyncpin::trunk::State { calls, peers, is_busy } = it; let _: (usize, Vec<PeerState>, bool) = (calls, peers, is_busy); }
    fn traits(it: lyncpin::trunk::State) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn accept(it: Arc<lyncpin::trunk::Trunk>, argument1: lyncpin::transport::Accepted) { spawnable(lyncpin::trunk::Trunk::accept(it, argument1)).await }
    fn state(it: &lyncpin::trunk::Trunk) -> lyncpin::trunk::State { lyncpin::trunk::Trunk::state(it) }
    async fn supervise(it: Arc<lyncpin::trunk::Trunk>, stop: StopSignal) -> Ended { spawnable(lyncpin::trunk::Trunk::supervise(it, stop)).await }
    async fn hand_over(it: &lyncpin::trunk::Trunk, successor: &str) -> Moved { spawnable(lyncpin::trunk::Trunk::hand_over(it, successor)).await }
    async fn keep_up(it: Arc<lyncpin::trunk::Trunk>) -> Infallible { spawnable(lyncpin::trunk::Trunk::keep_up(it)).await }
    fn install(node: &Arc<lyncpin::actor::node::Node>, options: lyncpin::trunk::Options) -> Arc<lyncpin::trunk::Trunk> { lyncpin::trunk::Trunk::install(node, options) }
    fn traits(it: lyncpin::trunk::Trunk) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn get(it: &TrunkState) -> lyncpin::trunk::State { TrunkState::get(it) }
    fn traits(it: TrunkState) -> impl Clone + Default + Debug + Send + Sync + Unpin { it }
};
const _: () = { async fn connect(connector: lyncpin::transport::Connector, peer: lyncpin::config::TrunkPeer, hop: NextHop) -> std::io::Result<Stream> { spawnable(lyncpin::trunk::connect(connector, peer, hop)).await } };
const _: () = { fn is_in_set_up(records: &lyncpin::store::Records, key: &str) -> bool { lyncpin::trunk::is_in_set_up(records, key) } };
use lyncpin::trunk::machine as _;
const _: () = { async fn run(setup: lyncpin::trunk::Setup) -> Infallible { lyncpin::trunk::run(setup).await } };
use lyncpin::users as _;
const _: () = {
    fn fields(it: Difference) { let Difference { field, stored, sent } = it; let _: (&'static str, String, String) = (field, stored, sent); }
    fn traits(it: Difference) -> impl Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: FaultyUser) { let FaultyUser { row, sip, fault } = it; let _: (usize, String, lyncpin::machine::directory::Fault) = (row, sip, fault); }
    fn traits(it: FaultyUser) -> impl Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: FileRead) { match it {
        FileRead::AtStart { modified_ms } => { let _: (Option<u64>,) = (modified_ms,); }
        FileRead::WhileRunning => {}
    } }
    fn traits(it: FileRead) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Head) { let Head { count, digest, read_at_ms, node, is_whole, trouble, left_out, gaps, files, former } = it; let _: (usize, u64, u64, String, bool, Option<SourceTrouble>, Vec<LeftOutAccounts>, Vec<SourceTrouble>, BTreeMap<String, u64>, Vec<u64>) = (count, digest, read_at_ms, node, is_whole, trouble, left_out, gaps, files, former); }
    fn traits<'de>(it: Head) -> impl RecordBody + Serialize + Deserialize<'de> + Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Imported) { let Imported { added, changed, removed } = it; let _: (usize, usize, usize) = (added, changed, removed); }
    fn traits(it: Imported) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: InUse) { let InUse { directory, digest, counts, conflicts, conflicts_count, .. } = it; let _: (Arc<lyncpin::machine::directory::Directory>, u64, BTreeMap<Source, usize>, Vec<Conflict>, usize) = (directory, digest, counts, conflicts, conflicts_count); }
    fn source_of(it: &InUse, entry: &AppearanceRef<'_>) -> Source { InUse::source_of(it, entry) }
    fn is_new(it: &InUse) -> bool { InUse::is_new(it) }
    fn traits(it: InUse) -> impl Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: ListedEntry) { let ListedEntry { source, user, revision } = it; let _: (Source, ListedUser, u64) = (source, user, revision); }
    fn traits(it: ListedEntry) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn new(people: Vec<(String, Contact)>, modified_ms: u64, previous: Option<&OwnContacts>) -> OwnContacts { OwnContacts::new(people, modified_ms, previous) }
    fn len(it: &OwnContacts) -> usize { OwnContacts::len(it) }
    fn is_empty(it: &OwnContacts) -> bool { OwnContacts::is_empty(it) }
    fn traits(it: OwnContacts) -> impl Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: SourceTrouble) { let SourceTrouble { problem, remedy } = it; let _: (String, String) = (problem, remedy); }
    fn traits<'de>(it: SourceTrouble) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn head(it: &UserList, source: Source) -> Option<Head> { UserList::head(it, source) }
    fn entries(it: &UserList) -> impl Iterator<Item = ListedEntry> { UserList::entries(it) }
    async fn replace_contacts(it: &UserList, contacts: Vec<(String, Contact)>) -> Result<usize, UserRefused> { spawnable(UserList::replace_contacts(it, contacts)).await }
    fn has_contacts(it: &UserList) -> bool { UserList::has_contacts(it) }
    async fn publish_contacts(it: &UserList, local_contacts: &mut OwnContacts) -> Result<bool, UserRefused> { spawnable(UserList::publish_contacts(it, local_contacts)).await }
    async fn withdraw_contacts(it: &UserList) -> Result<bool, UserRefused> { spawnable(UserList::withdraw_contacts(it)).await }
    async fn save(it: &UserList, user: ListedUser, expected: u64) -> Result<(), UserRefused> { spawnable(UserList::save(it, user, expected)).await }
    async fn remove(it: &UserList, id: &str, expected: u64) -> Result<(), UserRefused> { spawnable(UserList::remove(it, id, expected)).await }
    async fn import(it: &UserList, users: Vec<ListedUser>, replaces: bool) -> Result<Imported, UserRefused> { spawnable(UserList::import(it, users, replaces)).await }
    async fn take_file(it: &Arc<UserList>, users: FileUsers, read: FileRead) { spawnable(UserList::take_file(it, users, read)).await }
    fn newer_file(it: &UserList) -> Option<String> { UserList::newer_file(it) }
    async fn keep_file_published(it: &UserList) { spawnable(UserList::keep_file_published(it)).await }
    async fn write_file_again(it: &UserList) -> Result<(), UserRefused> { spawnable(UserList::write_file_again(it)).await }
    async fn open(records: lyncpin::store::Records, config: &Config, node: String, is_shared: bool, users: FileUsers, read: FileRead) -> Arc<UserList> { spawnable(UserList::open(records, config, node, is_shared, users, read)).await }
    fn in_use(it: &UserList) -> Arc<InUse> { UserList::in_use(it) }
    fn uses_own_file(it: &UserList) -> bool { UserList::uses_own_file(it) }
    fn reads_active_directory(it: &UserList) -> bool { UserList::reads_active_directory(it) }
    async fn rebuild(it: &Arc<UserList>) { spawnable(UserList::rebuild(it)).await }
    async fn follow(it: &Arc<UserList>, publish: impl Fn()) { UserList::follow(it, publish).await }
    fn phone_book(it: &UserList) -> Arc<PhoneBook> { UserList::phone_book(it) }
    async fn keep_phone_book(it: &Arc<UserList>) { spawnable(UserList::keep_phone_book(it)).await }
    fn phone_book_at_hand(it: &UserList) -> Arc<PhoneBook> { UserList::phone_book_at_hand(it) }
    fn name_phones(it: &UserList, link: &str, system: Option<String>, phones: Vec<NamedPhone>, is_all: bool) { UserList::name_phones(it, link, system, phones, is_all) }
    async fn replace(it: &UserList, source: Source, users: Vec<ListedUser>, left_out: Vec<LeftOutAccounts>) -> Result<usize, UserRefused> { spawnable(UserList::replace(it, source, users, left_out)).await }
    async fn report_trouble(it: &UserList, source: Source, problem: SourceTrouble) -> Result<(), UserRefused> { spawnable(UserList::report_trouble(it, source, problem)).await }
    fn traits(it: UserList) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: UserRefused) { match it {
        UserRefused::Faulty(field0) => { let _: (Vec<FaultyUser>,) = (field0,); }
        UserRefused::Id => {}
        UserRefused::Changed { node, differences } => { let _: (String, Vec<Difference>) = (node, differences); }
        UserRefused::ChangedBefore { node, line, device } => { let _: (String, String, String) = (node, line, device); }
        UserRefused::Removed => {}
        UserRefused::Exists { node, line, device } => { let _: (String, String, String) = (node, line, device); }
        UserRefused::TooMany => {}
        UserRefused::Unreadable(field0) => { let _: (lyncpin::store::Unreadable,) = (field0,); }
        UserRefused::Store(field0) => { let _: (CommitRefused,) = (field0,); }
    } }
    fn traits(it: UserRefused) -> impl From<CommitRefused> + From<lyncpin::store::Unreadable> + From<EditError<UserRefused>> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn other_path(it: lyncpin_cluster::body::Body) -> Body { it }
    fn other_path_2(it: lyncpin_cluster::record::Body) -> Body { it }
    fn traits<'de>(it: Body) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + Deref<Target = [u8]> + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<B>(it: Body) -> impl From<B> where B: Into<Arc<[u8]>> { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::Change) { match it {
        lyncpin_cluster::Change::Put { writer, key, expected, claims, body } => { let _: (Incarnation, Arc<str>, u64, Claims, Body) = (writer, key, expected, claims, body); }
        lyncpin_cluster::Change::Amend { writer, key, expected, claims, body } => { let _: (Incarnation, Arc<str>, u64, Option<Claims>, Delta) = (writer, key, expected, claims, body); }
        lyncpin_cluster::Change::Delete { writer, key, expected } => { let _: (Incarnation, Arc<str>, u64) = (writer, key, expected); }
        lyncpin_cluster::Change::Take { writer, key, expected } => { let _: (Incarnation, Arc<str>, u64) = (writer, key, expected); }
    } }
    fn other_path(it: lyncpin::store::Change) -> lyncpin_cluster::Change { it }
    fn other_path_2(it: lyncpin_cluster::record::Change) -> lyncpin_cluster::Change { it }
    fn key<'this>(it: &'this lyncpin_cluster::Change) -> &'this Arc<str> { lyncpin_cluster::Change::key(it) }
    fn writer(it: &lyncpin_cluster::Change) -> Incarnation { lyncpin_cluster::Change::writer(it) }
    fn over(it: lyncpin_cluster::Change, record: &lyncpin_cluster::Record) -> lyncpin_cluster::Change { lyncpin_cluster::Change::over(it, record) }
    fn traits<'de>(it: lyncpin_cluster::Change) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Claim) { let Claim { name, holder } = it; let _: (Arc<str>, Arc<str>) = (name, holder); }
    fn other_path(it: lyncpin_cluster::record::Claim) -> Claim { it }
    fn traits(it: Claim) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::store::Claims) -> Claims { it }
    fn other_path_2(it: lyncpin_cluster::record::Claims) -> Claims { it }
    fn new<N, H>(claims: impl IntoIterator<Item = (N, H)>) -> Claims where N: Into<Arc<str>>, H: Into<Arc<str>> { Claims::new::<N, H>(claims) }
    fn iter<'this>(it: &'this Claims) -> Iter<'this, Claim> { Claims::iter(it) }
    fn holder<'this>(it: &'this Claims, name: &str) -> Option<&'this Arc<str>> { Claims::holder(it, name) }
    fn traits<'de>(it: Claims) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + From<BTreeMap<Arc<str>, Arc<str>>> + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2(it: BTreeMap<Arc<str>, Arc<str>>) -> impl From<Claims> { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::Command) { match it {
        lyncpin_cluster::Command::Join { node } => { let _: (Arc<str>,) = (node,); }
        lyncpin_cluster::Command::Fence { incarnation, successor } => { let _: (Incarnation, Incarnation) = (incarnation, successor); }
        lyncpin_cluster::Command::Batch { changes } => { let _: (Vec<lyncpin_cluster::Change>,) = (changes,); }
        lyncpin_cluster::Command::Raise { level } => { let _: (u32,) = (level,); }
        lyncpin_cluster::Command::Group { batches } => { let _: (Vec<Vec<lyncpin_cluster::Change>>,) = (batches,); }
    } }
    fn other_path(it: lyncpin::store::Command) -> lyncpin_cluster::Command { it }
    fn other_path_2(it: lyncpin_cluster::machine::Command) -> lyncpin_cluster::Command { it }
    fn traits<'de>(it: lyncpin_cluster::Command) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: CommitError) { match it {
        CommitError::NoQuorum => {}
        CommitError::Full => {}
        CommitError::Closed => {}
        CommitError::Lost => {}
        CommitError::TimedOut => {}
    } }
    fn other_path(it: lyncpin::store::CommitError) -> CommitError { it }
    fn other_path_2(it: lyncpin_cluster::store::CommitError) -> CommitError { it }
    fn is_definite(it: CommitError) -> bool { CommitError::is_definite(it) }
    fn traits<'de>(it: CommitError) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + std::error::Error + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: EnvelopeError) { match it {
        EnvelopeError::Short { bytes } => { let _: (usize,) = (bytes,); }
        EnvelopeError::Version { found } => { let _: (u8,) = (found,); }
        EnvelopeError::Type { expected, found } => { let _: (u8, u8) = (expected, found); }
        EnvelopeError::Compressed => {}
        EnvelopeError::Json(field0) => { let _: (serde_json::Error,) = (field0,); }
    } }
    fn other_path(it: lyncpin::store::EnvelopeError) -> EnvelopeError { it }
    fn other_path_2(it: lyncpin_cluster::envelope::EnvelopeError) -> EnvelopeError { it }
    fn traits(it: EnvelopeError) -> impl From<serde_json::Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync where This: FencedStore { it }
    fn as_object<This>(it: &This) -> &dyn FencedStore where This: FencedStore { it }
    fn propose<This>(it: &This, command: lyncpin_cluster::Command) -> Pending<lyncpin_cluster::Reply> where This: FencedStore { <This as FencedStore>::propose(it, command) }
    fn catch_up<This>(it: &This) -> Pending<()> where This: FencedStore { <This as FencedStore>::catch_up(it) }
    fn confirm<This>(it: &This) -> Pending<()> where This: FencedStore { <This as FencedStore>::confirm(it) }
    fn save<This>(it: &This) -> Pending<()> where This: FencedStore { <This as FencedStore>::save(it) }
    fn read<This>(it: &This, key: &str) -> Option<lyncpin_cluster::Record> where This: FencedStore { <This as FencedStore>::read(it, key) }
    fn was_removed<This>(it: &This, key: &str) -> bool where This: FencedStore { <This as FencedStore>::was_removed(it, key) }
    fn scan<This>(it: &This, prefix: &str) -> Vec<lyncpin_cluster::Record> where This: FencedStore { <This as FencedStore>::scan(it, prefix) }
    fn members<This>(it: &This) -> Vec<Member> where This: FencedStore { <This as FencedStore>::members(it) }
    fn feature_level<This>(it: &This) -> u32 where This: FencedStore { <This as FencedStore>::feature_level(it) }
    fn watch<This>(it: &This) -> Watch where This: FencedStore { <This as FencedStore>::watch(it) }
    struct Least<Own>(Own);
    impl<Own> FencedStore for Least<Own> where Self: Send + Sync {
        fn propose(self: &Self, _: lyncpin_cluster::Command) -> Pending<lyncpin_cluster::Reply> { any() }
        fn catch_up(self: &Self) -> Pending<()> { any() }
        fn confirm(self: &Self) -> Pending<()> { any() }
        fn read(self: &Self, _: &str) -> Option<lyncpin_cluster::Record> { any() }
        fn was_removed(self: &Self, _: &str) -> bool { any() }
        fn scan(self: &Self, _: &str) -> Vec<lyncpin_cluster::Record> { any() }
        fn members(self: &Self) -> Vec<Member> { any() }
        fn feature_level(self: &Self) -> u32 { any() }
        fn watch(self: &Self) -> Watch { any() }
    }
    struct Most<Own>(Own);
    impl<Own> FencedStore for Most<Own> where Self: Send + Sync {
        fn propose(self: &Self, _: lyncpin_cluster::Command) -> Pending<lyncpin_cluster::Reply> { any() }
        fn catch_up(self: &Self) -> Pending<()> { any() }
        fn confirm(self: &Self) -> Pending<()> { any() }
        fn read(self: &Self, _: &str) -> Option<lyncpin_cluster::Record> { any() }
        fn was_removed(self: &Self, _: &str) -> bool { any() }
        fn scan(self: &Self, _: &str) -> Vec<lyncpin_cluster::Record> { any() }
        fn members(self: &Self) -> Vec<Member> { any() }
        fn feature_level(self: &Self) -> u32 { any() }
        fn watch(self: &Self) -> Watch { any() }
        fn save(self: &Self) -> Pending<()> { any() }
    }
    fn other_path(it: impl lyncpin::store::FencedStore) -> impl lyncpin_cluster::FencedStore { it }
    fn other_path_2(it: impl lyncpin_cluster::store::FencedStore) -> impl lyncpin_cluster::FencedStore { it }
};
const _: () = {
    fn fields(it: Incarnation) { let Incarnation(field0) = it; let _: (u64,) = (field0,); }
    fn other_path(it: lyncpin::store::Incarnation) -> Incarnation { it }
    fn other_path_2(it: lyncpin_cluster::record::Incarnation) -> Incarnation { it }
    fn traits<'de>(it: Incarnation) -> impl Serialize + Deserialize<'de> + Clone + Eq + Ord + PartialEq + PartialOrd + Debug + Display + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Limit) { match it {
        Limit::ChangesMax => {}
        Limit::KeyBytesMax => {}
        Limit::BodyBytesMax => {}
        Limit::ClaimsMax => {}
        Limit::ClaimBytesMax => {}
    } }
    fn other_path(it: lyncpin_cluster::record::Limit) -> Limit { it }
    const fn value(it: Limit) -> usize { Limit::value(it) }
    fn passed_by(changes: &[lyncpin_cluster::Change]) -> Option<Limit> { Limit::passed_by(changes) }
    fn traits<'de>(it: Limit) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin_cluster::machine::Machine) -> Machine { it }
    fn apply(it: &mut Machine, command: lyncpin_cluster::Command) -> lyncpin_cluster::Reply { Machine::apply(it, command) }
    fn feature_level(it: &Machine) -> u32 { Machine::feature_level(it) }
    fn read<'this>(it: &'this Machine, key: &str) -> Option<&'this lyncpin_cluster::Record> { Machine::read(it, key) }
    fn scan<'a>(it: &'a Machine, prefix: &'a str) -> impl Iterator<Item = &'a lyncpin_cluster::Record> { Machine::scan(it, prefix) }
    fn live<'this>(it: &'this Machine) -> impl Iterator<Item = (Incarnation, &'this Arc<str>)> { Machine::live(it) }
    fn owns(it: &Machine, incarnation: Incarnation) -> bool { Machine::owns(it, incarnation) }
    fn is_live(it: &Machine, incarnation: Incarnation) -> bool { Machine::is_live(it, incarnation) }
    fn holders<'a>(it: &'a Machine, claim: &Arc<str>) -> impl Iterator<Item = &'a Arc<str>> + use<'a> { Machine::holders(it, claim) }
    fn records_count(it: &Machine) -> usize { Machine::records_count(it) }
    fn bytes(it: &Machine) -> u64 { Machine::bytes(it) }
    fn snapshot(it: &Machine) -> Snapshot { Machine::snapshot(it) }
    fn restore(snapshot: Snapshot) -> Machine { Machine::restore(snapshot) }
    fn traits(it: Machine) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Member) { let Member { incarnation, node } = it; let _: (Incarnation, Arc<str>) = (incarnation, node); }
    fn other_path(it: lyncpin::store::Member) -> Member { it }
    fn other_path_2(it: lyncpin_cluster::store::Member) -> Member { it }
    fn traits(it: Member) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::store::MemoryStore) -> MemoryStore { it }
    fn other_path_2(it: lyncpin_cluster::memory::MemoryStore) -> MemoryStore { it }
    fn new() -> MemoryStore { MemoryStore::new() }
    fn restore(snapshot: Snapshot) -> MemoryStore { MemoryStore::restore(snapshot) }
    fn snapshot(it: &MemoryStore) -> Snapshot { MemoryStore::snapshot(it) }
    fn traits(it: MemoryStore) -> impl FencedStore + Clone + Default + Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Notice) { match it {
        Notice::Joined { node, incarnation, inherited } => { let _: (Arc<str>, Incarnation, u64) = (node, incarnation, inherited); }
        Notice::Replaced => {}
        Notice::Raised { level } => { let _: (u32,) = (level,); }
        Notice::Fenced { incarnation, successor, moved } => { let _: (Incarnation, Incarnation, u64) = (incarnation, successor, moved); }
        Notice::Put { key, owner, version } => { let _: (Arc<str>, Incarnation, u64) = (key, owner, version); }
        Notice::Deleted { key, version } => { let _: (Arc<str>, u64) = (key, version); }
        Notice::Taken { key, owner, version } => { let _: (Arc<str>, Incarnation, u64) = (key, owner, version); }
    } }
    fn other_path(it: lyncpin::store::Notice) -> Notice { it }
    fn other_path_2(it: lyncpin_cluster::store::Notice) -> Notice { it }
    fn ends(it: &Notice, local: Incarnation, name: &str) -> bool { Notice::ends(it, local, name) }
    fn traits(it: Notice) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path<T>(it: lyncpin::store::Pending<T>) -> Pending<T> { it }
    fn other_path_2<T>(it: lyncpin_cluster::store::Pending<T>) -> Pending<T> { it }
    fn ready<T>(result: Result<T, CommitError>) -> Pending<T> { <Pending<T>>::ready(result) }
    fn waiting<T>(future: impl Future<Output = Result<T, CommitError>> + Send + 'static) -> Pending<T> { <Pending<T>>::waiting(future) }
    fn now<T>(it: Pending<T>) -> Result<Result<T, CommitError>, Pending<T>> { <Pending<T>>::now(it) }
    fn traits<T>(it: Pending<T>) -> impl Send where T: Send { it }
    fn traits_2<T>(it: Pending<T>) -> impl Future<Output = Result<T, CommitError>> + Unpin where T: Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin_cluster::Record) { let lyncpin_cluster::Record { key, owner, version, claims, body } = it; let _: (Arc<str>, Incarnation, u64, Claims, Body) = (key, owner, version, claims, body); }
    fn other_path(it: lyncpin::store::Record) -> lyncpin_cluster::Record { it }
    fn other_path_2(it: lyncpin_cluster::record::Record) -> lyncpin_cluster::Record { it }
    fn traits<'de>(it: lyncpin_cluster::Record) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::Refusal) { match it {
        lyncpin_cluster::Refusal::Fenced { incarnation } => { let _: (Incarnation,) = (incarnation,); }
        lyncpin_cluster::Refusal::NotOwner { owner } => { let _: (Incarnation,) = (owner,); }
        lyncpin_cluster::Refusal::Stale { version } => { let _: (u64,) = (version,); }
        lyncpin_cluster::Refusal::Claimed { claim, holder, holder_key } => { let _: (Arc<str>, Arc<str>, Arc<str>) = (claim, holder, holder_key); }
        lyncpin_cluster::Refusal::NotGranted { incarnation } => { let _: (Incarnation,) = (incarnation,); }
        lyncpin_cluster::Refusal::OwnSuccessor { incarnation } => { let _: (Incarnation,) = (incarnation,); }
        lyncpin_cluster::Refusal::TooLarge { limit } => { let _: (Limit,) = (limit,); }
    } }
    fn other_path(it: lyncpin::store::Refusal) -> lyncpin_cluster::Refusal { it }
    fn other_path_2(it: lyncpin_cluster::record::Refusal) -> lyncpin_cluster::Refusal { it }
    fn traits<'de>(it: lyncpin_cluster::Refusal) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::Reply) { match it {
        lyncpin_cluster::Reply::Joined { incarnation, inherited } => { let _: (Incarnation, u64) = (incarnation, inherited); }
        lyncpin_cluster::Reply::Fenced { moved } => { let _: (u64,) = (moved,); }
        lyncpin_cluster::Reply::Applied { versions } => { let _: (Vec<u64>,) = (versions,); }
        lyncpin_cluster::Reply::Raised { level } => { let _: (u32,) = (level,); }
        lyncpin_cluster::Reply::Refused { change, refusal } => { let _: (usize, lyncpin_cluster::Refusal) = (change, refusal); }
        lyncpin_cluster::Reply::Group { replies } => { let _: (Vec<lyncpin_cluster::Reply>,) = (replies,); }
    } }
    fn other_path(it: lyncpin::store::Reply) -> lyncpin_cluster::Reply { it }
    fn other_path_2(it: lyncpin_cluster::machine::Reply) -> lyncpin_cluster::Reply { it }
    fn traits<'de>(it: lyncpin_cluster::Reply) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn constant() { let _: &'static str = const { lyncpin_cluster::SITE }; }
    fn constant_2() { let _: &'static str = const { lyncpin_cluster::record::SITE }; }
    fn constant_3() { let _: &'static str = const { lyncpin::store::site::SITE }; }
};
const _: () = {
    fn other_path(it: lyncpin_cluster::machine::Snapshot) -> Snapshot { it }
    fn detached(it: Snapshot, is_kept: impl Fn(&str) -> bool) -> Snapshot { Snapshot::detached(it, is_kept) }
    fn feature_level(it: &Snapshot) -> u32 { Snapshot::feature_level(it) }
    fn of_site(it: Snapshot) -> Snapshot { Snapshot::of_site(it) }
    fn traits<'de>(it: Snapshot) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::store::Unknown) -> lyncpin_cluster::Unknown { it }
    fn other_path_2(it: lyncpin_cluster::envelope::Unknown) -> lyncpin_cluster::Unknown { it }
    fn is_empty(it: &lyncpin_cluster::Unknown) -> bool { lyncpin_cluster::Unknown::is_empty(it) }
    fn traits(it: lyncpin_cluster::Unknown) -> impl Clone + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin::store::Watch) -> Watch { it }
    fn other_path_2(it: lyncpin_cluster::store::Watch) -> Watch { it }
    fn NOTICES_MAX() { let _: usize = const { Watch::NOTICES_MAX }; }
    async fn next(it: &mut Watch) -> Option<Watched> { spawnable(Watch::next(it)).await }
    fn traits(it: Watch) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: Watched) { match it {
        Watched::Notice(field0) => { let _: (Notice,) = (field0,); }
        Watched::Missed(field0) => { let _: (u64,) = (field0,); }
    } }
    fn other_path(it: lyncpin::store::Watched) -> Watched { it }
    fn other_path_2(it: lyncpin_cluster::store::Watched) -> Watched { it }
    fn traits(it: Watched) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::apply as _;
const _: () = {
    fn new(records: Arc<lyncpin_cluster::records::Records>, snapshots: Arc<dyn SnapshotStore>) -> Applier { Applier::new(records, snapshots) }
    async fn open(snapshots: Arc<dyn SnapshotStore>) -> std::io::Result<Opened> { spawnable(Applier::open(snapshots)).await }
    fn traits(it: Applier) -> impl RaftStateMachine<Types, SnapshotData = SnapshotTransfer, SnapshotBuilder = Builder> + Send + Sync + Unpin { it }
};
const _: () = { fn traits(it: Builder) -> impl RaftSnapshotBuilder<Types, SnapshotData = SnapshotTransfer> + Send + Sync + Unpin { it } };
const _: () = {
    fn fields(it: Opened) { let Opened { applier, records } = it; let _: (Applier, Arc<lyncpin_cluster::records::Records>) = (applier, records); }
    fn traits(it: Opened) -> impl Send + Sync + Unpin { it }
};
const _: () = { fn alias(it: lyncpin_cluster::apply::Raft) { let _: openraft::Raft<Types, Applier> = it; } };
use lyncpin_cluster::backoff as _;
const _: () = {
    fn fields(it: Backoff) { let Backoff { first_ms, ceiling_ms } = it; let _: (u64, u64) = (first_ms, ceiling_ms); }
    fn other_path(it: lyncpin::supervision::intensity::Backoff) -> Backoff { it }
    fn other_path_2(it: lyncpin::actor::intensity::Backoff) -> Backoff { it }
    fn delay_ms(it: Backoff, nth: u32) -> u64 { Backoff::delay_ms(it, nth) }
    fn delay(it: Backoff, nth: u32) -> Duration { Backoff::delay(it, nth) }
    fn after_ms(it: Backoff, last_ms: u64) -> u64 { Backoff::after_ms(it, last_ms) }
    fn traits(it: Backoff) -> impl Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::backup as _;
const _: () = {
    fn push(it: &mut Reader, part: &[u8]) -> std::io::Result<()> { Reader::push(it, part) }
    fn take_records(it: &mut Reader) -> Vec<lyncpin_cluster::Record> { Reader::take_records(it) }
    fn finish(it: Reader) -> std::io::Result<Snapshot> { Reader::finish(it) }
    fn traits(it: Reader) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn read(file: &[u8]) -> std::io::Result<Snapshot> { lyncpin_cluster::backup::read(file) } };
const _: () = { fn records_of(snapshot: Snapshot) -> Vec<lyncpin_cluster::Record> { lyncpin_cluster::backup::records_of(snapshot) } };
const _: () = { fn snapshot_of(records: Vec<lyncpin_cluster::Record>, members: Vec<Member>, feature_level: u32) -> Snapshot { lyncpin_cluster::backup::snapshot_of(records, members, feature_level) } };
const _: () = { fn write(snapshot: Snapshot) -> Vec<u8> { lyncpin_cluster::backup::write(snapshot) } };
const _: () = { fn write_to(snapshot: Snapshot, file: &mut impl Write) -> std::io::Result<()> { lyncpin_cluster::backup::write_to(snapshot, file) } };
use lyncpin_cluster::body as _;
use lyncpin_cluster::compression as _;
const _: () = { fn constant() { let _: u32 = const { lyncpin_cluster::compression::COMPRESSED_SINCE }; } };
const _: () = { fn compress(body: Vec<u8>, dictionary: &[u8]) -> Vec<u8> { lyncpin_cluster::compression::compress(body, dictionary) } };
const _: () = { fn expand<'b>(body: &'b [u8], dictionary: &[u8]) -> Result<Cow<'b, [u8]>, EnvelopeError> { lyncpin_cluster::compression::expand(body, dictionary) } };
use lyncpin_cluster::delta as _;
const _: () = {
    fn between(old: &[u8], new: &[u8]) -> Option<Delta> { Delta::between(old, new) }
    fn bytes(it: &Delta) -> usize { Delta::bytes(it) }
    fn onto(it: &Delta, old: &[u8]) -> Option<Body> { Delta::onto(it, old) }
    fn traits<'de>(it: Delta) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::dns as _;
const _: () = {
    fn variants(it: DnsError) { match it {
        DnsError::NoRecord => {}
        DnsError::MaybeNoRecord(field0) => { let _: (SocketAddr,) = (field0,); }
        DnsError::Unanswered(field0, field1) => { let _: (SocketAddr, Box<_>) = (field0, field1); }
        DnsError::TimedOut => {}
        DnsError::NotStarted(field0) => { let _: (Arc<Error>,) = (field0,); }
    } }
    fn traits(it: DnsError) -> impl Clone + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: SrvRecord) { let SrvRecord { priority, weight, host, port } = it; let _: (u16, u16, String, u16) = (priority, weight, host, port); }
    fn traits(it: SrvRecord) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { async fn lookup(host: &str, port: u16) -> std::io::Result<Vec<SocketAddr>> { spawnable(lyncpin_cluster::dns::lookup(host, port)).await } };
const _: () = { fn lookup_blocking(host: &str, port: u16) -> std::io::Result<Vec<SocketAddr>> { lyncpin_cluster::dns::lookup_blocking(host, port) } };
const _: () = { async fn lookup_srv(name: &str, servers: &[SocketAddr]) -> Result<Vec<SrvRecord>, DnsError> { spawnable(lyncpin_cluster::dns::lookup_srv(name, servers)).await } };
const _: () = { async fn lookup_with_port(text: &str) -> std::io::Result<Vec<SocketAddr>> { spawnable(lyncpin_cluster::dns::lookup_with_port(text)).await } };
const _: () = { fn stale_names() -> Vec<String> { lyncpin_cluster::dns::stale_names() } };
use lyncpin_cluster::envelope as _;
const _: () = { fn decode<T>(kind: u8, keys: &[&str], body: &[u8]) -> Result<(T, lyncpin_cluster::Unknown), EnvelopeError> where T: Serialize + DeserializeOwned { lyncpin_cluster::envelope::decode::<T>(kind, keys, body) } };
const _: () = {
    fn decode_partial<T>(kind: u8, body: &[u8]) -> Result<T, EnvelopeError> where T: DeserializeOwned { lyncpin_cluster::envelope::decode_partial::<T>(kind, body) }
    fn decode_partial_2<T>(kind: u8, body: &[u8]) -> Result<T, EnvelopeError> where T: DeserializeOwned { lyncpin_cluster::envelope::glimpse::<T>(kind, body) }
};
const _: () = { fn encode<T>(kind: u8, value: &T, unknown: &lyncpin_cluster::Unknown) -> Result<Vec<u8>, EnvelopeError> where T: Serialize { lyncpin_cluster::envelope::encode::<T>(kind, value, unknown) } };
use lyncpin_cluster::health as _;
const _: () = {
    fn variants(it: Obstacle) { match it {
        Obstacle::DiskHangs => {}
        Obstacle::DiskFails => {}
        Obstacle::Stalled => {}
        _ => {}
    } }
    fn traits<'de>(it: Obstacle) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: Duration = const { lyncpin_cluster::health::PROBE_TIMEOUT }; } };
const _: () = {
    fn is_large(it: &Probe) -> bool { Probe::is_large(it) }
    fn traits<'de>(it: Probe) -> impl Serialize + Deserialize<'de> + Clone + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: lyncpin_cluster::health::Report) { let lyncpin_cluster::health::Report { obstacle, unreached, silent, .. } = it; let _: (Option<Obstacle>, BTreeSet<u64>, BTreeSet<u64>) = (obstacle, unreached, silent); }
    fn traits<'de>(it: lyncpin_cluster::health::Report) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::image as _;
use lyncpin_cluster::lease as _;
const _: () = {
    fn other_path(it: lyncpin_cluster::standing::Contact) -> lyncpin_cluster::lease::Lease { it }
    fn new(length: Duration) -> lyncpin_cluster::lease::Lease { lyncpin_cluster::lease::Lease::new(length) }
    fn renew_from_leader(it: &lyncpin_cluster::lease::Lease) -> Option<u64> { lyncpin_cluster::lease::Lease::renew_from_leader(it) }
    fn close_gap(it: &lyncpin_cluster::lease::Lease, gap: u64) { lyncpin_cluster::lease::Lease::close_gap(it, gap) }
    fn end_leadership(it: &lyncpin_cluster::lease::Lease) { lyncpin_cluster::lease::Lease::end_leadership(it) }
    fn silence(it: &lyncpin_cluster::lease::Lease) -> Option<Duration> { lyncpin_cluster::lease::Lease::silence(it) }
    fn set_peer_lease(it: &lyncpin_cluster::lease::Lease, id: u64, length: Duration) { lyncpin_cluster::lease::Lease::set_peer_lease(it, id, length) }
    fn peer_lease(it: &lyncpin_cluster::lease::Lease, id: Option<u64>) -> Duration { lyncpin_cluster::lease::Lease::peer_lease(it, id) }
    fn release(it: &lyncpin_cluster::lease::Lease) { lyncpin_cluster::lease::Lease::release(it) }
    fn is_valid(it: &lyncpin_cluster::lease::Lease, since_quorum_ack: Option<Duration>) -> bool { lyncpin_cluster::lease::Lease::is_valid(it, since_quorum_ack) }
    fn notify_older_log(it: &lyncpin_cluster::lease::Lease) { lyncpin_cluster::lease::Lease::notify_older_log(it) }
    async fn older_log(it: &lyncpin_cluster::lease::Lease) { spawnable(lyncpin_cluster::lease::Lease::older_log(it)).await }
    fn traits(it: lyncpin_cluster::lease::Lease) -> impl Debug + Send + Sync + Unpin + UnwindSafe { it }
};
use lyncpin_cluster::log as _;
const _: () = {
    fn other_path(it: lyncpin_cluster::log::DiskShelf) -> DiskSnapshots { it }
    fn traits(it: DiskSnapshots) -> impl SnapshotStore + Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: Identity) { let Identity { cluster_id, epoch, node_id, store_id } = it; let _: (String, u64, u64, String) = (cluster_id, epoch, node_id, store_id); }
    fn other_path(it: lyncpin_cluster::log::identity::Identity) -> Identity { it }
    fn fresh(cluster_id: &str, epoch: u64, node_id: u64) -> std::io::Result<Identity> { Identity::fresh(cluster_id, epoch, node_id) }
    fn read(folder: &Path) -> Result<Option<Identity>, OpenError> { Identity::read(folder) }
    fn write(it: &Identity, folder: &Path) -> std::io::Result<()> { Identity::write(it, folder) }
    fn traits<'de>(it: Identity) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn open(disk: Arc<dyn Disk>, mode: lyncpin_cluster::log::Mode) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::Log::open(disk, any::<Option<_>>(), mode) }
    fn failed(it: &lyncpin_cluster::log::Log) -> tokio::sync::watch::Receiver<Option<String>> { lyncpin_cluster::log::Log::failed(it) }
    async fn hangs(it: &lyncpin_cluster::log::Log) { spawnable(lyncpin_cluster::log::Log::hangs(it)).await }
    fn snapshots(it: &lyncpin_cluster::log::Log) -> DiskSnapshots { lyncpin_cluster::log::Log::snapshots(it) }
    fn is_blank(it: &lyncpin_cluster::log::Log) -> bool { lyncpin_cluster::log::Log::is_blank(it) }
    fn log_bytes(it: &lyncpin_cluster::log::Log) -> u64 { lyncpin_cluster::log::Log::log_bytes(it) }
    fn disk_bytes(it: &lyncpin_cluster::log::Log) -> u64 { lyncpin_cluster::log::Log::disk_bytes(it) }
    async fn waits(it: &lyncpin_cluster::log::Log) { spawnable(lyncpin_cluster::log::Log::waits(it)).await }
    fn is_written(it: &lyncpin_cluster::log::Log) -> bool { lyncpin_cluster::log::Log::is_written(it) }
    fn write_waiting(it: &lyncpin_cluster::log::Log) { lyncpin_cluster::log::Log::write_waiting(it) }
    async fn close(it: &lyncpin_cluster::log::Log) { spawnable(lyncpin_cluster::log::Log::close(it)).await }
    fn traits(it: lyncpin_cluster::log::Log) -> impl RaftLogReader<Types> + RaftLogStorage<Types, LogReader = lyncpin_cluster::log::Log> + Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::log::Mode) { match it {
        lyncpin_cluster::log::Mode::Thread => {}
        lyncpin_cluster::log::Mode::Inline => {}
        lyncpin_cluster::log::Mode::Turns => {}
    } }
    fn traits(it: lyncpin_cluster::log::Mode) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: OpenError) { match it {
        OpenError::Damaged(field0) => { let _: (String,) = (field0,); }
        OpenError::InUse => {}
        OpenError::Io(field0) => { let _: (Error,) = (field0,); }
    } }
    fn other_path(it: lyncpin_cluster::log::identity::OpenError) -> OpenError { it }
    fn traits(it: OpenError) -> impl From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
use lyncpin_cluster::log::disk as _;
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: Disk { it }
    fn as_object<This>(it: &This) -> &dyn Disk where This: Disk { it }
    fn commit<This>(it: &This, writes: &[lyncpin_cluster::log::disk::Write]) -> std::io::Result<()> where This: Disk { <This as Disk>::commit(it, writes) }
    fn each<This>(it: &This, prefix: &[u8], see: Visitor<'_>) -> std::io::Result<()> where This: Disk { <This as Disk>::each(it, prefix, see) }
    fn bytes<This>(it: &This) -> u64 where This: Disk { <This as Disk>::bytes(it) }
    struct Least<Own>(Own);
    impl<Own> Disk for Least<Own> where Self: Send + Sync + 'static {
        fn commit(self: &Self, _: &[lyncpin_cluster::log::disk::Write]) -> std::io::Result<()> { any() }
        fn each(self: &Self, _: &[u8], _: Visitor<'_>) -> std::io::Result<()> { any() }
        fn bytes(self: &Self) -> u64 { any() }
    }
};
const _: () = {
    fn alias<'a>(it: Visitor<'a>) { let _: &'a mut dyn FnMut(&[u8], &[u8]) -> std::io::Result<()> = it; }
    fn other_path<'a>(it: lyncpin_cluster::log::disk::See<'a>) -> Visitor<'a> { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::log::disk::Write) { match it {
        lyncpin_cluster::log::disk::Write::Put(field0, field1) => { let _: (Vec<u8>, Vec<u8>) = (field0, field1); }
        lyncpin_cluster::log::disk::Write::Delete(field0) => { let _: (Vec<u8>,) = (field0,); }
    } }
    fn key<'this>(it: &'this lyncpin_cluster::log::disk::Write) -> &'this [u8] { lyncpin_cluster::log::disk::Write::key(it) }
    fn traits(it: lyncpin_cluster::log::disk::Write) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::log::files as _;
const _: () = {
    fn create(folder: &Path, store_id: &str) -> Result<FileDisk, OpenError> { FileDisk::create(folder, store_id) }
    fn remove(folder: &Path) -> std::io::Result<()> { FileDisk::remove(folder) }
    fn open(folder: &Path, store_id: &str) -> Result<FileDisk, OpenError> { FileDisk::open(folder, store_id) }
    fn open_with(folder: &Path, store_id: &str, sync: lyncpin_cluster::log::sled::Sync) -> Result<FileDisk, OpenError> { FileDisk::open_with(folder, store_id, sync) }
    fn traits(it: FileDisk) -> impl Disk + Send + Sync + Unpin { it }
};
use lyncpin_cluster::log::identity as _;
use lyncpin_cluster::log::memory as _;
const _: () = { fn traits(it: MemoryDisk) -> impl Disk + Clone + Default + Debug + Send + Sync + Unpin { it } };
use lyncpin_cluster::log::migration as _;
const _: () = { fn constant() { let _: u32 = const { lyncpin_cluster::log::migration::FILES_SINCE }; } };
const _: () = { fn clean(sled: &SledDisk) -> Result<(), OpenError> { lyncpin_cluster::log::migration::clean(sled) } };
const _: () = { fn copy(sled: &SledDisk, files: &FileDisk) -> std::io::Result<()> { lyncpin_cluster::log::migration::copy(sled, files) } };
const _: () = { fn is_done(sled: &SledDisk) -> Result<bool, OpenError> { lyncpin_cluster::log::migration::is_done(sled) } };
const _: () = { fn switch(sled: &SledDisk) -> std::io::Result<()> { lyncpin_cluster::log::migration::switch(sled) } };
use lyncpin_cluster::log::sled as _;
const _: () = {
    fn open(folder: &Path) -> Result<SledDisk, OpenError> { SledDisk::open(folder) }
    fn open_with(folder: &Path, sync: lyncpin_cluster::log::sled::Sync) -> Result<SledDisk, OpenError> { SledDisk::open_with(folder, sync) }
    fn traits(it: SledDisk) -> impl Disk + Send + Sync + Unpin { it }
};
const _: () = { fn alias(it: lyncpin_cluster::log::sled::Sync) { let _: Box<dyn Fn(&File) -> std::io::Result<()> + Send + Sync> = it; } };
use lyncpin_cluster::log::store_disk as _;
const _: () = {
    fn new(sled: Arc<SledDisk>, log: FileDisk) -> StoreDisk { StoreDisk::new(sled, log) }
    fn traits(it: StoreDisk) -> impl Disk + Send + Sync + Unpin { it }
};
use lyncpin_cluster::log::store_folder as _;
const _: () = {
    fn create(folder: &Path, identity: &Identity) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::store_folder::create(folder, identity) }
    fn create_2(folder: &Path, identity: &Identity) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::identity::create(folder, identity) }
};
const _: () = { fn create_for(folder: &Path, identity: &Identity, feature_level: u32) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::store_folder::create_for(folder, identity, feature_level) } };
const _: () = {
    fn discard(folder: &Path) -> std::io::Result<()> { lyncpin_cluster::log::store_folder::discard(folder) }
    fn discard_2(folder: &Path) -> std::io::Result<()> { lyncpin_cluster::log::identity::discard(folder) }
};
const _: () = {
    fn feature_level(folder: &Path) -> u32 { lyncpin_cluster::log::store_folder::feature_level(folder) }
    fn feature_level_2(folder: &Path) -> u32 { lyncpin_cluster::log::identity::feature_level(folder) }
};
const _: () = {
    fn give_up(folder: &Path, epoch: u64) -> std::io::Result<()> { lyncpin_cluster::log::store_folder::give_up(folder, epoch) }
    fn give_up_2(folder: &Path, epoch: u64) -> std::io::Result<()> { lyncpin_cluster::log::identity::give_up(folder, epoch) }
};
const _: () = {
    fn given_up(folder: &Path) -> Option<String> { lyncpin_cluster::log::store_folder::given_up(folder) }
    fn given_up_2(folder: &Path) -> Option<String> { lyncpin_cluster::log::identity::given_up(folder) }
};
const _: () = {
    fn keep_feature_level(folder: &Path, level: u32) -> std::io::Result<()> { lyncpin_cluster::log::store_folder::keep_feature_level(folder, level) }
    fn keep_feature_level_2(folder: &Path, level: u32) -> std::io::Result<()> { lyncpin_cluster::log::identity::keep_feature_level(folder, level) }
};
const _: () = {
    fn open(folder: &Path, identity: &Identity) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::store_folder::open(folder, identity) }
    fn open_2(folder: &Path, identity: &Identity) -> Result<lyncpin_cluster::log::Log, OpenError> { lyncpin_cluster::log::identity::open(folder, identity) }
};
const _: () = {
    fn set_aside(folder: &Path) -> std::io::Result<PathBuf> { lyncpin_cluster::log::store_folder::set_aside(folder) }
    fn set_aside_2(folder: &Path) -> std::io::Result<PathBuf> { lyncpin_cluster::log::identity::set_aside(folder) }
};
const _: () = {
    fn take_place(from: &Path, folder: &Path) -> std::io::Result<()> { lyncpin_cluster::log::store_folder::take_place(from, folder) }
    fn take_place_2(from: &Path, folder: &Path) -> std::io::Result<()> { lyncpin_cluster::log::identity::take_place(from, folder) }
};
use lyncpin_cluster::machine as _;
use lyncpin_cluster::membership as _;
const _: () = {
    fn variants(it: lyncpin_cluster::membership::Change) { match it {
        lyncpin_cluster::membership::Change::Admit { id, voter } => { let _: (u64, lyncpin_cluster::raft::Voter) = (id, voter); }
        lyncpin_cluster::membership::Change::Remove { id } => { let _: (u64,) = (id,); }
    } }
    fn traits<'de>(it: lyncpin_cluster::membership::Change) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { async fn change(replica: &Replica, links: &lyncpin_cluster::peer::Links, change: lyncpin_cluster::membership::Change) -> std::io::Result<()> { spawnable(lyncpin_cluster::membership::change(replica, links, change)).await } };
const _: () = { fn fresh_id(node_number: u64) -> std::io::Result<u64> { lyncpin_cluster::membership::fresh_id(node_number) } };
const _: () = {
    fn node_number(id: u64) -> u64 { lyncpin_cluster::membership::node_number(id) }
    fn node_number_2(id: u64) -> u64 { lyncpin_cluster::membership::seat(id) }
};
use lyncpin_cluster::memory as _;
use lyncpin_cluster::messages as _;
const _: () = {
    fn variants(it: AppendAnswer) { match it {
        AppendAnswer::Success => {}
        AppendAnswer::PartialSuccess(field0) => { let _: (Option<LogId>,) = (field0,); }
        AppendAnswer::Conflict => {}
        AppendAnswer::HigherVote(field0) => { let _: (lyncpin_cluster::raft::Vote,) = (field0,); }
        _ => {}
    } }
    fn into_result(it: AppendAnswer, previous: Option<LogId>, last: Option<LogId>) -> AppendResult<Types> { AppendAnswer::into_result(it, previous, last) }
    fn traits<'de>(it: AppendAnswer) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::mutant as _;
use lyncpin_cluster::node as _;
const _: () = {
    fn constant() { let _: u32 = const { lyncpin_cluster::node::FEATURE_LEVEL }; }
    fn constant_2() { let _: u32 = const { lyncpin::store::cluster_node::FEATURE_LEVEL }; }
    fn constant_3() { let _: u32 = const { lyncpin::store::pair::FEATURE_LEVEL }; }
};
const _: () = { fn constant() { let _: u32 = const { lyncpin_cluster::node::FIRST_RELEASED_LEVEL }; } };
const _: () = {
    fn other_path(it: lyncpin_cluster::node::Life) -> LocalNode { it }
    fn new(replica: Replica, name: String) -> LocalNode { LocalNode::new(replica, name) }
    fn replica<'this>(it: &'this LocalNode) -> &'this Replica { LocalNode::replica(it) }
    fn name<'this>(it: &'this LocalNode) -> &'this str { LocalNode::name(it) }
    async fn join(it: &LocalNode) -> Result<Incarnation, CommitError> { spawnable(LocalNode::join(it)).await }
    fn set_incarnation(it: &LocalNode, incarnation: Incarnation) { LocalNode::set_incarnation(it, incarnation) }
    fn incarnation(it: &LocalNode) -> Option<Incarnation> { LocalNode::incarnation(it) }
    fn may_act(it: &LocalNode) -> bool { LocalNode::may_act(it) }
    fn set_lost(it: &LocalNode, incarnation: Incarnation, received: Instant) { LocalNode::set_lost(it, incarnation, received) }
    fn lost(it: &LocalNode) -> Option<(Incarnation, Instant)> { LocalNode::lost(it) }
    fn voters(it: &LocalNode) -> BTreeMap<u64, lyncpin_cluster::raft::Voter> { LocalNode::voters(it) }
    fn named(it: &LocalNode, name: &str) -> Option<u64> { LocalNode::named(it, name) }
    fn traits(it: LocalNode) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    async fn stop(it: &lyncpin_cluster::node::Node) { spawnable(lyncpin_cluster::node::Node::stop(it)).await }
    async fn halt(it: &lyncpin_cluster::node::Node) { spawnable(lyncpin_cluster::node::Node::halt(it)).await }
    fn exit_message(it: &lyncpin_cluster::node::Node) -> Option<ExitMessage> { lyncpin_cluster::node::Node::exit_message(it) }
    fn lost_backups(it: &lyncpin_cluster::node::Node) -> Vec<PathBuf> { lyncpin_cluster::node::Node::lost_backups(it) }
    fn status(it: &lyncpin_cluster::node::Node) -> VoterView { lyncpin_cluster::node::Node::status(it) }
    fn start(options: NodeOptions) -> BoxFuture<'static, Result<lyncpin_cluster::node::Node, lyncpin_cluster::node::StartError>> { lyncpin_cluster::node::Node::start(options) }
    fn start_among(options: NodeOptions, unlisted: BTreeMap<u64, lyncpin_cluster::raft::Voter>) -> BoxFuture<'static, Result<lyncpin_cluster::node::Node, lyncpin_cluster::node::StartError>> { lyncpin_cluster::node::Node::start_among(options, unlisted) }
    fn id(it: &lyncpin_cluster::node::Node) -> u64 { lyncpin_cluster::node::Node::id(it) }
    fn address(it: &lyncpin_cluster::node::Node) -> SocketAddr { lyncpin_cluster::node::Node::address(it) }
    fn replica<'this>(it: &'this lyncpin_cluster::node::Node) -> &'this Replica { lyncpin_cluster::node::Node::replica(it) }
    fn links<'this>(it: &'this lyncpin_cluster::node::Node) -> &'this lyncpin_cluster::peer::Links { lyncpin_cluster::node::Node::links(it) }
    fn failed(it: &lyncpin_cluster::node::Node) -> tokio::sync::watch::Receiver<Option<String>> { lyncpin_cluster::node::Node::failed(it) }
    async fn join(it: &lyncpin_cluster::node::Node) -> Result<Incarnation, CommitError> { spawnable(lyncpin_cluster::node::Node::join(it)).await }
    fn set_incarnation(it: &lyncpin_cluster::node::Node, incarnation: Incarnation) { lyncpin_cluster::node::Node::set_incarnation(it, incarnation) }
    fn incarnation(it: &lyncpin_cluster::node::Node) -> Option<Incarnation> { lyncpin_cluster::node::Node::incarnation(it) }
    fn allows(it: &lyncpin_cluster::node::Node, level: u32) -> bool { lyncpin_cluster::node::Node::allows(it, level) }
    fn may_act(it: &lyncpin_cluster::node::Node) -> bool { lyncpin_cluster::node::Node::may_act(it) }
    fn lost(it: &lyncpin_cluster::node::Node) -> Option<(Incarnation, Instant)> { lyncpin_cluster::node::Node::lost(it) }
    async fn hand_over(it: &lyncpin_cluster::node::Node, to: u64) -> std::io::Result<()> { spawnable(lyncpin_cluster::node::Node::hand_over(it, to)).await }
    async fn add(it: &lyncpin_cluster::node::Node, id: u64, voter: lyncpin_cluster::raft::Voter) -> std::io::Result<()> { spawnable(lyncpin_cluster::node::Node::add(it, id, voter)).await }
    async fn remove(it: &lyncpin_cluster::node::Node, id: u64) -> std::io::Result<()> { spawnable(lyncpin_cluster::node::Node::remove(it, id)).await }
    fn voters(it: &lyncpin_cluster::node::Node) -> BTreeMap<u64, lyncpin_cluster::raft::Voter> { lyncpin_cluster::node::Node::voters(it) }
    fn named(it: &lyncpin_cluster::node::Node, name: &str) -> Option<u64> { lyncpin_cluster::node::Node::named(it, name) }
    fn identity<'this>(it: &'this lyncpin_cluster::node::Node) -> &'this Identity { lyncpin_cluster::node::Node::identity(it) }
    fn traits(it: lyncpin_cluster::node::Node) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: NodeOptions) { let NodeOptions { cluster_id, id, name, role, listen, voters, folder, security, timers, feature_level, runtime, relay } = it; let _: (String, u64, String, lyncpin_cluster::raft::Role, SocketAddr, BTreeMap<u64, lyncpin_cluster::raft::Voter>, PathBuf, lyncpin_cluster::peer::Security, Timers, u32, Handle, Arc<dyn Relay>) = (cluster_id, id, name, role, listen, voters, folder, security, timers, feature_level, runtime, relay); }
    fn traits(it: NodeOptions) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::node::StartError) { match it {
        lyncpin_cluster::node::StartError::Damaged { reason, aside } => { let _: (String, PathBuf) = (reason, aside); }
        lyncpin_cluster::node::StartError::Foreign { folder, found, cluster_id, id } => { let _: (PathBuf, Identity, String, u64) = (folder, found, cluster_id, id); }
        lyncpin_cluster::node::StartError::TooOld { level } => { let _: (u32,) = (level,); }
        lyncpin_cluster::node::StartError::InUse { folder } => { let _: (PathBuf,) = (folder,); }
        lyncpin_cluster::node::StartError::PlainBeyondLoopback { address } => { let _: (String,) = (address,); }
        lyncpin_cluster::node::StartError::Listen { address, source } => { let _: (SocketAddr, Error) = (address, source); }
        lyncpin_cluster::node::StartError::Io(field0) => { let _: (Error,) = (field0,); }
    } }
    fn traits(it: lyncpin_cluster::node::StartError) -> impl From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
use lyncpin_cluster::node::failure_detector as _;
const _: () = {
    async fn watch(local: Arc<LocalNode>, stop_notices: tokio::sync::mpsc::Receiver<(u64, StopNotice)>) { spawnable(lyncpin_cluster::node::failure_detector::watch(local, stop_notices)).await }
    async fn watch_2(local: Arc<LocalNode>, stop_notices: tokio::sync::mpsc::Receiver<(u64, StopNotice)>) { spawnable(lyncpin_cluster::node::guardian::watch(local, stop_notices)).await }
};
use lyncpin_cluster::node::guardian as _;
use lyncpin_cluster::node::watchdog as _;
const _: () = { async fn watch(local: Arc<LocalNode>) { spawnable(lyncpin_cluster::node::watchdog::watch(local)).await } };
use lyncpin_cluster::parcel as _;
use lyncpin_cluster::peer as _;
const _: () = {
    fn start(listener: TcpListener, security: lyncpin_cluster::peer::Security, local: Hello, service: tokio::sync::watch::Receiver<Option<Arc<lyncpin_cluster::peer::Service>>>) -> std::io::Result<Acceptor> { Acceptor::start(listener, security, local, service) }
    fn address(it: &Acceptor) -> SocketAddr { Acceptor::address(it) }
    async fn stop(it: Acceptor) { spawnable(Acceptor::stop(it)).await }
    fn traits(it: Acceptor) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: AskError) { match it {
        AskError::NotSent { to, why } => { let _: (u64, String) = (to, why); }
        AskError::Lost(field0) => { let _: (u64,) = (field0,); }
        AskError::TimedOut(field0) => { let _: (u64,) = (field0,); }
        AskError::Refused { to, why } => { let _: (u64, String) = (to, why); }
    } }
    fn traits(it: AskError) -> impl std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Dates) { let Dates { own, authorities } = it; let _: (Option<RangeInclusive<u64>>, Vec<RangeInclusive<u64>>) = (own, authorities); }
    fn traits(it: Dates) -> impl Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn from(it: &lyncpin_cluster::peer::Inbound, id: u64) { let _: Option<_> = lyncpin_cluster::peer::Inbound::from(it, id); }
    fn list(it: &lyncpin_cluster::peer::Inbound, from: u64) { let _: _ = lyncpin_cluster::peer::Inbound::list(it, from, any::<_>()); }
    fn answer_with(it: &lyncpin_cluster::peer::Inbound, service: &Arc<lyncpin_cluster::peer::Service>) { lyncpin_cluster::peer::Inbound::answer_with(it, service) }
    async fn service(it: &lyncpin_cluster::peer::Inbound) -> Option<Arc<lyncpin_cluster::peer::Service>> { spawnable(lyncpin_cluster::peer::Inbound::service(it)).await }
    fn traits(it: lyncpin_cluster::peer::Inbound) -> impl Clone + Default + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(options: lyncpin_cluster::peer::LinkOptions) -> lyncpin_cluster::peer::Link { lyncpin_cluster::peer::Link::new(options) }
    fn to(it: &lyncpin_cluster::peer::Link) -> u64 { lyncpin_cluster::peer::Link::to(it) }
    fn is_up(it: &lyncpin_cluster::peer::Link) -> bool { lyncpin_cluster::peer::Link::is_up(it) }
    fn peer_hello(it: &lyncpin_cluster::peer::Link) -> Option<Hello> { lyncpin_cluster::peer::Link::peer_hello(it) }
    fn tls_failure(it: &lyncpin_cluster::peer::Link) -> Option<TlsFailure> { lyncpin_cluster::peer::Link::tls_failure(it) }
    fn keep_up(it: &lyncpin_cluster::peer::Link) { lyncpin_cluster::peer::Link::keep_up(it) }
    fn hang_up(it: &lyncpin_cluster::peer::Link) { lyncpin_cluster::peer::Link::hang_up(it) }
    fn close(it: &lyncpin_cluster::peer::Link) { lyncpin_cluster::peer::Link::close(it) }
    async fn ask(it: &lyncpin_cluster::peer::Link, kind: lyncpin_cluster::wire::Kind, body: &[u8], within: Duration) -> Result<Vec<u8>, AskError> { spawnable(lyncpin_cluster::peer::Link::ask(it, kind, body, within)).await }
    fn traits(it: lyncpin_cluster::peer::Link) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin_cluster::peer::LinkOptions) { let lyncpin_cluster::peer::LinkOptions { to, address, security, hello, inbound, epochs } = it; let _: (u64, String, lyncpin_cluster::peer::Security, Hello, lyncpin_cluster::peer::Inbound, Option<tokio::sync::watch::Sender<u64>>) = (to, address, security, hello, inbound, epochs); }
    fn traits(it: lyncpin_cluster::peer::LinkOptions) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn new(security: lyncpin_cluster::peer::Security, hello: Hello, stop_notices: tokio::sync::mpsc::Sender<(u64, StopNotice)>) -> lyncpin_cluster::peer::Links { lyncpin_cluster::peer::Links::new(security, hello, stop_notices) }
    fn with(security: lyncpin_cluster::peer::Security, hello: Hello, stop_notices: tokio::sync::mpsc::Sender<(u64, StopNotice)>, configured: BTreeMap<u64, String>) -> lyncpin_cluster::peer::Links { lyncpin_cluster::peer::Links::with(security, hello, stop_notices, configured) }
    fn add_peer(it: &lyncpin_cluster::peer::Links, id: u64, address: &str) { lyncpin_cluster::peer::Links::add_peer(it, id, address) }
    fn epochs(it: &lyncpin_cluster::peer::Links) -> tokio::sync::watch::Receiver<u64> { lyncpin_cluster::peer::Links::epochs(it) }
    fn keep_only(it: &lyncpin_cluster::peer::Links, ids: impl Fn(u64) -> bool) { lyncpin_cluster::peer::Links::keep_only(it, ids) }
    fn link_to_number(it: &lyncpin_cluster::peer::Links, node_number: u64, address: &str) -> lyncpin_cluster::peer::Link { lyncpin_cluster::peer::Links::link_to_number(it, node_number, address) }
    fn to(it: &lyncpin_cluster::peer::Links, id: u64) -> Option<lyncpin_cluster::peer::Link> { lyncpin_cluster::peer::Links::to(it, id) }
    fn close(it: &lyncpin_cluster::peer::Links) { lyncpin_cluster::peer::Links::close(it) }
    fn hello<'this>(it: &'this lyncpin_cluster::peer::Links) -> &'this Hello { lyncpin_cluster::peer::Links::hello(it) }
    fn addresses_of_others(it: &lyncpin_cluster::peer::Links) -> BTreeMap<u64, String> { lyncpin_cluster::peer::Links::addresses_of_others(it) }
    fn inbound<'this>(it: &'this lyncpin_cluster::peer::Links) -> &'this lyncpin_cluster::peer::Inbound { lyncpin_cluster::peer::Links::inbound(it) }
    fn traits(it: lyncpin_cluster::peer::Links) -> impl lyncpin_cluster::replica::Peers + RaftNetworkFactory<Types, Network = lyncpin_cluster::peer::Network> + Clone + Send + Sync + Unpin { it }
};
const _: () = { fn traits(it: lyncpin_cluster::peer::Network) -> impl RaftNetworkV2<Types, SnapshotData = SnapshotTransfer> + Send + Sync + Unpin { it } };
const _: () = { fn alias(it: ReadPem) { let _: fn(&Path) -> std::io::Result<Vec<u8>> = it; } };
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: Relay { it }
    fn as_object<This>(it: &This) -> &dyn Relay where This: Relay { it }
    fn handle<This>(it: &This, from: u64, body: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> where This: Relay { <This as Relay>::handle(it, from, body) }
    fn status<This>(it: &This) -> BoxFuture<'static, Vec<u8>> where This: Relay { <This as Relay>::status(it) }
    struct Least<Own>(Own);
    impl<Own> Relay for Least<Own> where Self: Send + Sync + 'static {
        fn handle(self: &Self, _: u64, _: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> { any() }
        fn status(self: &Self) -> BoxFuture<'static, Vec<u8>> { any() }
    }
};
const _: () = {
    fn variants(it: lyncpin_cluster::peer::Security) { match it {
        lyncpin_cluster::peer::Security::Loopback => {}
        lyncpin_cluster::peer::Security::Mutual(field0) => { let _: (Arc<_>,) = (field0,); }
    } }
    fn from_files(certificate: &Path, key: &Path, authority: &Path) -> std::io::Result<lyncpin_cluster::peer::Security> { lyncpin_cluster::peer::Security::from_files(certificate, key, authority) }
    fn load(certificate: &Path, key: &Path, authority: &Path, read: ReadPem) -> std::io::Result<lyncpin_cluster::peer::Security> { lyncpin_cluster::peer::Security::load(certificate, key, authority, read) }
    fn load_copies(files: [&Path; 3], copies: [&Path; 2], read: ReadPem) -> std::io::Result<lyncpin_cluster::peer::Security> { lyncpin_cluster::peer::Security::load_copies(files, copies, read) }
    fn set_trusted_time(it: &lyncpin_cluster::peer::Security, read: impl Fn() -> Option<Duration> + Send + Sync + 'static) { lyncpin_cluster::peer::Security::set_trusted_time(it, read) }
    fn dates(it: &lyncpin_cluster::peer::Security) -> Option<Dates> { lyncpin_cluster::peer::Security::dates(it) }
    fn is_for(it: &lyncpin_cluster::peer::Security, id: u64) -> bool { lyncpin_cluster::peer::Security::is_for(it, id) }
    fn reload(it: &lyncpin_cluster::peer::Security) -> std::io::Result<()> { lyncpin_cluster::peer::Security::reload(it) }
    fn is_enough_for(it: &lyncpin_cluster::peer::Security, voters: &[SocketAddr]) -> bool { lyncpin_cluster::peer::Security::is_enough_for(it, voters) }
    fn traits(it: lyncpin_cluster::peer::Security) -> impl Clone + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin_cluster::peer::Service) { let lyncpin_cluster::peer::Service { replica, relay, links, begun_with } = it; let _: (Replica, Arc<dyn Relay>, lyncpin_cluster::peer::Links, Option<BTreeSet<u64>>) = (replica, relay, links, begun_with); }
    fn traits(it: lyncpin_cluster::peer::Service) -> impl Send + Sync + Unpin { it }
};
const _: () = {
    fn variants(it: TlsFailure) { match it {
        TlsFailure::Expired => {}
        TlsFailure::OwnExpired => {}
        TlsFailure::Other(field0) => { let _: (Box<str>,) = (field0,); }
        _ => {}
    } }
    fn traits(it: TlsFailure) -> impl Clone + Eq + PartialEq + std::error::Error + Debug + Display + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn node_name(id: u64) -> String { lyncpin_cluster::peer::node_name(id) } };
use lyncpin_cluster::raft as _;
const _: () = { fn alias(it: lyncpin_cluster::raft::Entry) { let _: EntryOf<Types> = it; } };
const _: () = { fn alias(it: lyncpin_cluster::raft::LeaderId) { let _: LeaderIdOf<Types> = it; } };
const _: () = { fn alias(it: LogId) { let _: LogIdOf<Types> = it; } };
const _: () = {
    fn variants(it: lyncpin_cluster::raft::Role) { match it {
        lyncpin_cluster::raft::Role::Data => {}
        lyncpin_cluster::raft::Role::Witness => {}
    } }
    fn traits<'de>(it: lyncpin_cluster::raft::Role) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Display + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: SnapshotMeta) { let _: SnapshotMetaOf<Types> = it; } };
const _: () = { fn alias(it: StoredMembership) { let _: StoredMembershipOf<Types> = it; } };
const _: () = {
    fn fields(it: Types) { let Types {  } = it; }
    fn traits(it: Types) -> impl RaftTypeConfig<D = lyncpin_cluster::Command, R = lyncpin_cluster::Reply, NodeId = u64, Node = lyncpin_cluster::raft::Voter, Term = u64, LeaderId = openraft::vote::leader_id_adv::LeaderId<<Types as RaftTypeConfig>::Term, <Types as RaftTypeConfig>::NodeId>, Vote = openraft::Vote<<Types as RaftTypeConfig>::LeaderId>, Membership = Membership<<Types as RaftTypeConfig>::NodeId, <Types as RaftTypeConfig>::Node>, MembershipEdit = ChangeMembers<<Types as RaftTypeConfig>::NodeId, <Types as RaftTypeConfig>::Node>, Payload = EntryPayload<<Types as RaftTypeConfig>::D, <Types as RaftTypeConfig>::Membership>, Entry = openraft::Entry<<<Types as RaftTypeConfig>::LeaderId as RaftLeaderId>::Committed, <Types as RaftTypeConfig>::Payload>, ErrorSource = BoxedErrorSource> + Clone + Eq + Ord + PartialEq + PartialOrd + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn alias(it: lyncpin_cluster::raft::Vote) { let _: VoteOf<Types> = it; } };
const _: () = {
    fn fields(it: lyncpin_cluster::raft::Voter) { let lyncpin_cluster::raft::Voter { name, address, role } = it; let _: (String, String, lyncpin_cluster::raft::Role) = (name, address, role); }
    fn traits<'de>(it: lyncpin_cluster::raft::Voter) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::record as _;
use lyncpin_cluster::records as _;
const _: () = {
    fn new(machine: Machine) -> lyncpin_cluster::records::Records { lyncpin_cluster::records::Records::new(machine) }
    fn apply(it: &lyncpin_cluster::records::Records, command: lyncpin_cluster::Command) -> lyncpin_cluster::Reply { lyncpin_cluster::records::Records::apply(it, command) }
    fn install(it: &lyncpin_cluster::records::Records, snapshot: Snapshot) { lyncpin_cluster::records::Records::install(it, snapshot) }
    fn applied_up_to(it: &lyncpin_cluster::records::Records, index: u64) { lyncpin_cluster::records::Records::applied_up_to(it, index) }
    async fn applied(it: &lyncpin_cluster::records::Records, index: u64) { spawnable(lyncpin_cluster::records::Records::applied(it, index)).await }
    fn machine<'this>(it: &'this lyncpin_cluster::records::Records) -> RwLockReadGuard<'this, Machine> { lyncpin_cluster::records::Records::machine(it) }
    fn read(it: &lyncpin_cluster::records::Records, key: &str) -> Option<lyncpin_cluster::Record> { lyncpin_cluster::records::Records::read(it, key) }
    fn shortened(it: &lyncpin_cluster::records::Records, command: lyncpin_cluster::Command) -> lyncpin_cluster::Command { lyncpin_cluster::records::Records::shortened(it, command) }
    fn was_removed(it: &lyncpin_cluster::records::Records, key: &str) -> bool { lyncpin_cluster::records::Records::was_removed(it, key) }
    fn scan(it: &lyncpin_cluster::records::Records, prefix: &str) -> Vec<lyncpin_cluster::Record> { lyncpin_cluster::records::Records::scan(it, prefix) }
    fn members(it: &lyncpin_cluster::records::Records) -> Vec<Member> { lyncpin_cluster::records::Records::members(it) }
    fn watch(it: &lyncpin_cluster::records::Records) -> Watch { lyncpin_cluster::records::Records::watch(it) }
    fn traits(it: lyncpin_cluster::records::Records) -> impl Debug + Send + Sync + Unpin { it }
};
const _: () = {
    use lyncpin_cluster::recover as _;
    use lyncpin::store::cluster_node::recovery::recover as _;
    use lyncpin::store::pair::recovery::recover as _;
};
const _: () = {
    fn variants(it: RecoverError) { match it {
        RecoverError::NoStore(field0) => { let _: (PathBuf,) = (field0,); }
        RecoverError::InUse => {}
        RecoverError::Damaged(field0) => { let _: (String,) = (field0,); }
        RecoverError::NoMembership => {}
        RecoverError::Io(field0) => { let _: (Error,) = (field0,); }
    } }
    fn other_path(it: lyncpin::store::cluster_node::recovery::RecoverError) -> RecoverError { it }
    fn other_path_2(it: lyncpin::store::cluster_node::recovery::recover::RecoverError) -> RecoverError { it }
    fn other_path_3(it: lyncpin::store::pair::recovery::RecoverError) -> RecoverError { it }
    fn other_path_4(it: lyncpin::store::pair::recovery::recover::RecoverError) -> RecoverError { it }
    fn traits(it: RecoverError) -> impl From<OpenError> + From<Error> + std::error::Error + Debug + Display + Send + Sync + Unpin { it }
};
const _: () = {
    fn fields(it: lyncpin_cluster::recover::Survey) { let lyncpin_cluster::recover::Survey { identity, voters, committed, last, machine, .. } = it; let _: (Identity, BTreeMap<u64, lyncpin_cluster::raft::Voter>, Option<u64>, Option<u64>, Machine) = (identity, voters, committed, last, machine); }
    fn other_path(it: lyncpin::store::cluster_node::recovery::recover::Survey) -> lyncpin_cluster::recover::Survey { it }
    fn other_path_2(it: lyncpin::store::pair::recovery::recover::Survey) -> lyncpin_cluster::recover::Survey { it }
    fn traits(it: lyncpin_cluster::recover::Survey) -> impl Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn recover(folder: &Path, survey: &lyncpin_cluster::recover::Survey) -> Result<(u64, PathBuf), RecoverError> { spawnable(lyncpin_cluster::recover::recover(folder, survey)).await }
    async fn recover_2(folder: &Path, survey: &lyncpin_cluster::recover::Survey) -> Result<(u64, PathBuf), RecoverError> { spawnable(lyncpin::store::cluster_node::recovery::recover::recover(folder, survey)).await }
    async fn recover_3(folder: &Path, survey: &lyncpin_cluster::recover::Survey) -> Result<(u64, PathBuf), RecoverError> { spawnable(lyncpin::store::pair::recovery::recover::recover(folder, survey)).await }
};
const _: () = {
    async fn survey(folder: &Path) -> Result<lyncpin_cluster::recover::Survey, RecoverError> { spawnable(lyncpin_cluster::recover::survey(folder)).await }
    async fn survey_2(folder: &Path) -> Result<lyncpin_cluster::recover::Survey, RecoverError> { spawnable(lyncpin::store::cluster_node::recovery::recover::survey(folder)).await }
    async fn survey_3(folder: &Path) -> Result<lyncpin_cluster::recover::Survey, RecoverError> { spawnable(lyncpin::store::pair::recovery::recover::survey(folder)).await }
};
use lyncpin_cluster::removed as _;
const _: () = { fn constant() { let _: usize = const { lyncpin_cluster::removed::REMOVED_MAX }; } };
const _: () = {
    fn has(it: &Removed, key: &str) -> bool { Removed::has(it, key) }
    fn note(it: &mut Removed, keys: Vec<Arc<str>>, reply: &lyncpin_cluster::Reply) { Removed::note(it, keys, reply) }
    fn by(command: &lyncpin_cluster::Command) -> Vec<Arc<str>> { Removed::by(command) }
    fn traits(it: Removed) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::replica as _;
const _: () = { fn constant() { let _: usize = const { lyncpin_cluster::replica::PROPOSALS_MAX }; } };
const _: () = { fn constant() { let _: u64 = const { lyncpin_cluster::replica::PROPOSAL_MS }; } };
const _: () = {
    fn fields<L, N>(it: lyncpin_cluster::replica::Parts<L, N>) { let lyncpin_cluster::replica::Parts { id, role, timers, log, network, snapshots, peers, runtime } = it; let _: (u64, lyncpin_cluster::raft::Role, Timers, L, N, Arc<dyn SnapshotStore>, Arc<dyn lyncpin_cluster::replica::Peers>, Handle) = (id, role, timers, log, network, snapshots, peers, runtime); }
    fn traits<L, N>(it: lyncpin_cluster::replica::Parts<L, N>) -> impl Send where L: Send, N: Send { it }
    fn traits_2<L, N>(it: lyncpin_cluster::replica::Parts<L, N>) -> impl Sync where L: Sync, N: Sync { it }
    fn traits_3<L, N>(it: lyncpin_cluster::replica::Parts<L, N>) -> impl Unpin where L: Unpin, N: Unpin { it }
};
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: lyncpin_cluster::replica::Peers { it }
    fn as_object<This>(it: &This) -> &dyn lyncpin_cluster::replica::Peers where This: lyncpin_cluster::replica::Peers { it }
    fn propose<This>(it: &This, leader: u64, command: lyncpin_cluster::Command) -> BoxFuture<'static, Proposed> where This: lyncpin_cluster::replica::Peers { <This as lyncpin_cluster::replica::Peers>::propose(it, leader, command) }
    fn read_index<This>(it: &This, leader: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> where This: lyncpin_cluster::replica::Peers { <This as lyncpin_cluster::replica::Peers>::read_index(it, leader) }
    fn probe<This>(it: &This, argument1: u64, argument2: Probe) -> BoxFuture<'static, bool> where This: lyncpin_cluster::replica::Peers { <This as lyncpin_cluster::replica::Peers>::probe(it, argument1, argument2) }
    fn compare<This>(it: &This, argument1: u64, argument2: Standing) -> BoxFuture<'static, Option<Standing>> where This: lyncpin_cluster::replica::Peers { <This as lyncpin_cluster::replica::Peers>::compare(it, argument1, argument2) }
    struct Least<Own>(Own);
    impl<Own> lyncpin_cluster::replica::Peers for Least<Own> where Self: Send + Sync + 'static {
        fn propose(self: &Self, _: u64, _: lyncpin_cluster::Command) -> BoxFuture<'static, Proposed> { any() }
        fn read_index(self: &Self, _: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> { any() }
    }
    struct Most<Own>(Own);
    impl<Own> lyncpin_cluster::replica::Peers for Most<Own> where Self: Send + Sync + 'static {
        fn propose(self: &Self, _: u64, _: lyncpin_cluster::Command) -> BoxFuture<'static, Proposed> { any() }
        fn read_index(self: &Self, _: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> { any() }
        fn probe(self: &Self, _: u64, _: Probe) -> BoxFuture<'static, bool> { any() }
        fn compare(self: &Self, _: u64, _: Standing) -> BoxFuture<'static, Option<Standing>> { any() }
    }
};
const _: () = {
    fn variants(it: Proposed) { match it {
        Proposed::Reply { reply, index } => { let _: (lyncpin_cluster::Reply, u64) = (reply, index); }
        Proposed::Elsewhere { leader } => { let _: (Option<u64>,) = (leader,); }
        Proposed::Failed(field0) => { let _: (CommitError,) = (field0,); }
    } }
    fn traits<'de>(it: Proposed) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    async fn answer_append(it: &Replica, request: AppendEntriesRequest<Types>) -> Result<AppendAnswer, RaftError<Types>> { spawnable(Replica::answer_append(it, request)).await }
    fn renew_from_leader(it: &Replica) { Replica::renew_from_leader(it) }
    fn fate(it: &Replica) -> Option<Fate> { Replica::fate(it) }
    async fn until_excluded(it: &Replica) -> Exclusion { spawnable(Replica::until_excluded(it)).await }
    fn peer_problems(it: &Replica) -> Vec<PeerProblem> { Replica::peer_problems(it) }
    async fn compare_standings(it: Replica) { spawnable(Replica::compare_standings(it)).await }
    fn answer_standing(it: &Replica, from: u64, standing: &Standing) -> Standing { Replica::answer_standing(it, from, standing) }
    fn refuses(it: &Replica, voter: u64) -> bool { Replica::refuses(it, voter) }
    async fn answer_snapshot(it: &Replica, vote: lyncpin_cluster::raft::Vote, snapshot: SnapshotOf<Types, SnapshotTransfer>) -> std::io::Result<SnapshotResponse<Types>> { spawnable(Replica::answer_snapshot(it, vote, snapshot)).await }
    async fn propose_here(it: &Replica, command: lyncpin_cluster::Command) -> Proposed { spawnable(Replica::propose_here(it, command)).await }
    fn may_act(it: &Replica) -> bool { Replica::may_act(it) }
    fn has_bad_disk(it: &Replica) -> bool { Replica::has_bad_disk(it) }
    fn health_reports(it: &Replica) -> BTreeMap<u64, lyncpin_cluster::health::Report> { Replica::health_reports(it) }
    async fn watch_health(it: Replica, log: lyncpin_cluster::log::Log) { spawnable(Replica::watch_health(it, log)).await }
    async fn answer_vote(it: &Replica, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> { spawnable(Replica::answer_vote(it, request)).await }
    async fn answer_pre_vote(it: &Replica, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> { spawnable(Replica::answer_pre_vote(it, request)).await }
    async fn build<L, N>(parts: lyncpin_cluster::replica::Parts<L, N>) -> std::io::Result<Replica> where L: RaftLogStorage<Types>, N: RaftNetworkFactory<Types>, N::Network: NetSnapshot<Types, SnapshotData = SnapshotTransfer> { Replica::build::<L, N>(parts).await }
    fn run(it: &Replica) { Replica::run(it) }
    fn id(it: &Replica) -> u64 { Replica::id(it) }
    fn role(it: &Replica) -> lyncpin_cluster::raft::Role { Replica::role(it) }
    fn timers(it: &Replica) -> Timers { Replica::timers(it) }
    fn raft<'this>(it: &'this Replica) -> &'this lyncpin_cluster::apply::Raft { Replica::raft(it) }
    fn records<'this>(it: &'this Replica) -> &'this Arc<lyncpin_cluster::records::Records> { Replica::records(it) }
    fn runtime<'this>(it: &'this Replica) -> &'this Handle { Replica::runtime(it) }
    fn lease<'this>(it: &'this Replica) -> &'this lyncpin_cluster::lease::Lease { Replica::lease(it) }
    fn leader(it: &Replica) -> Option<u64> { Replica::leader(it) }
    fn is_leader(it: &Replica) -> bool { Replica::is_leader(it) }
    async fn read_index_here(it: &Replica) -> Result<Option<u64>, CommitError> { spawnable(Replica::read_index_here(it)).await }
    async fn ended(it: &Replica) -> String { spawnable(Replica::ended(it)).await }
    async fn stop(it: &Replica) { spawnable(Replica::stop(it)).await }
    fn traits(it: Replica) -> impl FencedStore + Clone + Send + Sync + Unpin { it }
};
use lyncpin_cluster::runtime as _;
use lyncpin_cluster::runtime::Turns as _;
const _: () = { async fn again_after_panic<F>(what: &'static str, begin: impl FnMut() -> F) where F: Future<Output = ()> { lyncpin_cluster::runtime::again_after_panic::<F>(what, begin).await } };
use lyncpin_cluster::runtime::boxed as _;
const _: () = { fn spawn_blocking<T>(work: impl FnOnce() -> T + Send + 'static) -> impl Future<Output = Result<T, JoinError>> + Unpin where T: Send + 'static { lyncpin_cluster::runtime::boxed::spawn_blocking::<T>(work) } };
const _: () = { fn spawn_local<T>(task: impl Future<Output = T> + 'static) -> JoinHandle<T> where T: 'static { lyncpin_cluster::runtime::boxed::spawn_local::<T>(task) } };
const _: () = { fn spawn_task<T>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> where T: Send + 'static { lyncpin_cluster::runtime::boxed::spawn_task::<T>(task) } };
const _: () = { async fn ends_node_by_panic(what: &'static str, over: tokio::sync::watch::Sender<Option<String>>, task: impl Future<Output = ()>) { lyncpin_cluster::runtime::ends_node_by_panic(what, over, task).await } };
use lyncpin_cluster::runtime::polls as _;
const _: () = { fn align() { lyncpin_cluster::runtime::polls::align() } };
const _: () = { fn next(period: Duration) -> Instant { lyncpin_cluster::runtime::polls::next(period) } };
const _: () = { fn pause(period: Duration) -> Sleep { lyncpin_cluster::runtime::polls::pause(period) } };
const _: () = { fn spawn_on(handle: &Handle, future: impl Future<Output = ()> + Send + 'static) { lyncpin_cluster::runtime::spawn_on(handle, future) } };
use lyncpin_cluster::snapshot_format as _;
const _: () = {
    fn constant() { let _: usize = const { lyncpin_cluster::snapshot_format::CHUNK_BYTES }; }
    fn constant_2() { let _: usize = const { lyncpin_cluster::image::CHUNK_BYTES }; }
};
const _: () = {
    fn other_path(it: lyncpin_cluster::image::Assembly) -> SnapshotDecoder { it }
    fn push(it: &mut SnapshotDecoder, chunk: &[u8]) -> std::io::Result<()> { SnapshotDecoder::push(it, chunk) }
    fn finish(it: SnapshotDecoder) -> std::io::Result<SnapshotImage> { SnapshotDecoder::finish(it) }
    fn traits(it: SnapshotDecoder) -> impl Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn other_path(it: lyncpin_cluster::image::Image) -> SnapshotImage { it }
    fn new(snapshot: Snapshot) -> SnapshotImage { SnapshotImage::new(snapshot) }
    fn snapshot<'this>(it: &'this SnapshotImage) -> &'this Snapshot { SnapshotImage::snapshot(it) }
    fn chunks(it: &SnapshotImage) -> impl Iterator<Item = Vec<u8>> + Send + use<> { SnapshotImage::chunks(it) }
    fn traits(it: SnapshotImage) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::snapshot_store as _;
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: SnapshotStore { it }
    fn as_object<This>(it: &This) -> &dyn SnapshotStore where This: SnapshotStore { it }
    fn save<This>(it: &This, meta: SnapshotMeta, image: SnapshotImage) -> BoxFuture<'static, std::io::Result<()>> where This: SnapshotStore { <This as SnapshotStore>::save(it, meta, image) }
    fn load<This>(it: &This) -> BoxFuture<'static, std::io::Result<Option<(SnapshotMeta, SnapshotImage)>>> where This: SnapshotStore { <This as SnapshotStore>::load(it) }
    fn open_transfer<This>(it: &This) -> BoxFuture<'static, std::io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>> where This: SnapshotStore { <This as SnapshotStore>::open_transfer(it) }
    struct Least<Own>(Own);
    impl<Own> SnapshotStore for Least<Own> where Self: Send + Sync + 'static {
        fn save(self: &Self, _: SnapshotMeta, _: SnapshotImage) -> BoxFuture<'static, std::io::Result<()>> { any() }
        fn load(self: &Self) -> BoxFuture<'static, std::io::Result<Option<(SnapshotMeta, SnapshotImage)>>> { any() }
        fn open_transfer(self: &Self) -> BoxFuture<'static, std::io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>> { any() }
    }
    fn other_path(it: impl lyncpin_cluster::image::Shelf) -> impl lyncpin_cluster::snapshot_store::SnapshotStore { it }
};
use lyncpin_cluster::snapshot_transfer as _;
const _: () = {
    fn supertraits<This>(it: This) -> impl Sized + Send + Sync + 'static where This: ChunkSource { it }
    fn as_object<This>(it: &This) -> &dyn ChunkSource where This: ChunkSource { it }
    fn chunk<This>(it: &This, number: u32) -> std::io::Result<Option<Vec<u8>>> where This: ChunkSource { <This as ChunkSource>::chunk(it, number) }
    struct Least<Own>(Own);
    impl<Own> ChunkSource for Least<Own> where Self: Send + Sync + 'static {
        fn chunk(self: &Self, _: u32) -> std::io::Result<Option<Vec<u8>>> { any() }
    }
    fn other_path(it: impl lyncpin_cluster::parcel::Chunks) -> impl lyncpin_cluster::snapshot_transfer::ChunkSource { it }
};
const _: () = {
    fn variants(it: SnapshotTransfer) { match it {
        SnapshotTransfer::SnapshotImage(field0) => { let _: (SnapshotImage,) = (field0,); }
        SnapshotTransfer::Stored(field0) => { let _: (Arc<dyn ChunkSource>,) = (field0,); }
    } }
    fn other_path(it: lyncpin_cluster::parcel::Parcel) -> SnapshotTransfer { it }
    fn chunks(it: &SnapshotTransfer) -> Box<dyn Iterator<Item = std::io::Result<Vec<u8>>> + Send> { SnapshotTransfer::chunks(it) }
    fn open(it: &SnapshotTransfer) -> std::io::Result<SnapshotImage> { SnapshotTransfer::open(it) }
    fn traits(it: SnapshotTransfer) -> impl Clone + Debug + Send + Sync + Unpin { it }
};
use lyncpin_cluster::standing as _;
use lyncpin_cluster::standings as _;
const _: () = { fn constant() { let _: Duration = const { lyncpin_cluster::standings::COMPARE_TIMEOUT }; } };
const _: () = {
    fn fields(it: Exclusion) { let Exclusion { fate, members } = it; let _: (Fate, BTreeMap<u64, lyncpin_cluster::raft::Voter>) = (fate, members); }
    fn traits<'de>(it: Exclusion) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: Fate) { match it {
        Fate::Older => {}
        Fate::Diverged => {}
        Fate::Replaced => {}
        _ => {}
    } }
    fn traits<'de>(it: Fate) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: PeerProblem) { match it {
        PeerProblem::Older(field0) => { let _: (lyncpin_cluster::raft::Voter,) = (field0,); }
        PeerProblem::Rival(field0) => { let _: (lyncpin_cluster::raft::Voter,) = (field0,); }
        PeerProblem::Returned(field0) => { let _: (lyncpin_cluster::raft::Voter,) = (field0,); }
    } }
    fn traits(it: PeerProblem) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn traits(it: Standing) -> impl Serialize + Clone + Eq + PartialEq + Default + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
    fn traits_2<'de>(it: Standing) -> impl Deserialize<'de> where Standing: Default { it }
};
use lyncpin_cluster::stop_notice as _;
const _: () = {
    async fn send_after(it: &ExitMessage, security: lyncpin_cluster::peer::Security, ended: impl Future<Output = bool>) { ExitMessage::send_after(it, security, ended).await }
    fn traits<'de>(it: ExitMessage) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::store as _;
use lyncpin_cluster::timers as _;
const _: () = {
    fn fields(it: Timers) { let Timers { heartbeat_ms, election_min_ms, election_max_ms } = it; let _: (u64, u64, u64) = (heartbeat_ms, election_min_ms, election_max_ms); }
    fn DEFAULT() { let _: Timers = const { Timers::DEFAULT }; }
    fn WAN() { let _: Timers = const { Timers::WAN }; }
    fn LAN() { let _: Timers = const { Timers::LAN }; }
    fn lease(it: Timers) -> Duration { Timers::lease(it) }
    fn reply_validity(it: Timers) -> Duration { Timers::reply_validity(it) }
    fn traits(it: Timers) -> impl Clone + Eq + PartialEq + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
use lyncpin_cluster::wire as _;
const _: () = { fn constant() { let _: usize = const { lyncpin_cluster::wire::FRAME_BYTES_MAX }; } };
const _: () = {
    fn fields(it: lyncpin_cluster::wire::Frame) { let lyncpin_cluster::wire::Frame { kind, id, body } = it; let _: (u8, u64, Vec<u8>) = (kind, id, body); }
    fn is_answer(it: &lyncpin_cluster::wire::Frame) -> bool { lyncpin_cluster::wire::Frame::is_answer(it) }
    fn traits(it: lyncpin_cluster::wire::Frame) -> impl Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn fields(it: Hello) { let Hello { protocol, cluster_id, epoch, from, to, version, feature_level, understands, any, boot_nonce, has_state, answers, lease_ms, refusal } = it; let _: (u16, String, u64, u64, u64, String, u32, u32, bool, u64, bool, bool, u64, Option<String>) = (protocol, cluster_id, epoch, from, to, version, feature_level, understands, any, boot_nonce, has_state, answers, lease_ms, refusal); }
    fn refused_by(it: &Hello, local: &Hello) -> Option<String> { Hello::refused_by(it, local) }
    fn traits<'de>(it: Hello) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Debug + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = {
    fn variants(it: lyncpin_cluster::wire::Kind) { match it {
        lyncpin_cluster::wire::Kind::Hello => {}
        lyncpin_cluster::wire::Kind::Append => {}
        lyncpin_cluster::wire::Kind::Vote => {}
        lyncpin_cluster::wire::Kind::PreVote => {}
        lyncpin_cluster::wire::Kind::SnapshotBegin => {}
        lyncpin_cluster::wire::Kind::SnapshotChunk => {}
        lyncpin_cluster::wire::Kind::SnapshotEnd => {}
        lyncpin_cluster::wire::Kind::TransferLeader => {}
        lyncpin_cluster::wire::Kind::Propose => {}
        lyncpin_cluster::wire::Kind::ReadIndex => {}
        lyncpin_cluster::wire::Kind::Relay => {}
        lyncpin_cluster::wire::Kind::Status => {}
        lyncpin_cluster::wire::Kind::Membership => {}
        lyncpin_cluster::wire::Kind::StopNotice => {}
        lyncpin_cluster::wire::Kind::Probe => {}
        lyncpin_cluster::wire::Kind::Standing => {}
        lyncpin_cluster::wire::Kind::Answer => {}
        lyncpin_cluster::wire::Kind::NotKnown => {}
        lyncpin_cluster::wire::Kind::Failed => {}
    } }
    fn of(byte: u8) -> Option<lyncpin_cluster::wire::Kind> { lyncpin_cluster::wire::Kind::of(byte) }
    fn traits(it: lyncpin_cluster::wire::Kind) -> impl Clone + Eq + PartialEq + Debug + Hash + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn constant() { let _: u16 = const { lyncpin_cluster::wire::PROTOCOL }; } };
const _: () = { fn constant() { let _: usize = const { lyncpin_cluster::wire::READ_BYTES }; } };
const _: () = {
    fn fields(it: StopNotice) { let StopNotice { incarnation } = it; let _: (Option<Incarnation>,) = (incarnation,); }
    fn traits<'de>(it: StopNotice) -> impl Serialize + Deserialize<'de> + Clone + Eq + PartialEq + Default + Debug + Copy + Send + Sync + Unpin + RefUnwindSafe + UnwindSafe { it }
};
const _: () = { fn decode<T>(body: &[u8]) -> std::io::Result<T> where T: DeserializeOwned { lyncpin_cluster::wire::decode::<T>(body) } };
const _: () = { fn encode<T>(value: &T) -> Vec<u8> where T: Serialize { lyncpin_cluster::wire::encode::<T>(value) } };
const _: () = { fn frame(kind: lyncpin_cluster::wire::Kind, id: u64, body: &[u8]) -> Vec<u8> { lyncpin_cluster::wire::frame(kind, id, body) } };
const _: () = { async fn read<R>(reader: &mut R, bytes_max: usize) -> std::io::Result<Option<lyncpin_cluster::wire::Frame>> where R: AsyncRead + Unpin { lyncpin_cluster::wire::read::<R>(reader, bytes_max).await } };
const _: () = { async fn write<W>(writer: &mut W, bytes: &[u8]) -> std::io::Result<()> where W: AsyncWrite + Unpin { lyncpin_cluster::wire::write::<W>(writer, bytes).await } };
