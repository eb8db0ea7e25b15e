// Nest with shared sessions and a shared throttler.
// Do not call enableShutdownHooks: app.close() runs Nest's hooks at the right step of the shutdown. It does not stop the
// peer, so tests call peer.stop().

import { Controller, Get, Module, Session, UseGuards } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ThrottlerGuard, ThrottlerModule } from "@nestjs/throttler";
import session from "express-session";
import { optionsFromEnv, Peer } from "gossip";
import { sessionStore } from "gossip/express-session";
import { shutDownOnSignal } from "gossip/http";
import { nestThrottlerStorage } from "gossip/rate-limit";

const peer = Peer.start(optionsFromEnv());
const sessions = sessionStore(peer);

@Controller()
@UseGuards(ThrottlerGuard)
class AppController {
  @Get()
  visit(@Session() session: { visits?: number }) {
    session.visits = (session.visits ?? 0) + 1;
    return session.visits;
  }
}

@Module({
  imports: [
    ThrottlerModule.forRoot({
      storage: nestThrottlerStorage(peer),
      throttlers: [{ limit: 10_000, ttl: 3_600_000 }],
    }),
  ],
  controllers: [AppController],
})
class AppModule {
  onApplicationBootstrap = () => sessions.ready();
}

async function bootstrap() {
  const app = await NestFactory.create(AppModule);
  app.use(
    session({
      store: sessions,
      secret: process.env.SECRET as string,
      resave: false,
      saveUninitialized: false,
    }),
  );
  const server = app.getHttpServer();
  shutDownOnSignal(peer, {
    servers: [server],
    async onShutdown() {
      server.closeAllConnections(); // An open event stream would block `app.close()`.
      await app.close();
    },
  });
  await app.listen(process.env.PORT ?? 3000);
}
void bootstrap();
